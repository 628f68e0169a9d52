export { dirname, join, relative, resolve } from "pathe";
