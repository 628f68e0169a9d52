version: "3.9"
services:
  bare: { environment: { RELEASE: "2" } }
  full: { environment: { RELEASE: "2" } }
