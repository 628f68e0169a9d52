version: "3.9"
services: {}
