export { Cancelled } from "elasticcode";
