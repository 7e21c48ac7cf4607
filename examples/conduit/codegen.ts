export { default } from '../starter/codegen.ts';
