import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import typescript from "typescript-eslint";

/** The files of a folder import only each other, the document's model and the API's types. */
function pure(folder) {
  const pattern = {
    regex: `^(?!\\./|\\.\\./document/|jsonc-parser$|\\.\\./\\.\\./shared/api$)`,
    message: "The document's model and its commands use no view, state or request.",
  };
  const api = { name: "../../shared/api", allowTypeImports: true };
  return {
    files: [`play/${folder}/**/*.{ts,tsx}`],
    rules: { "@typescript-eslint/no-restricted-imports": ["error", { patterns: [pattern], paths: [api] }] },
  };
}

export default defineConfig(js.configs.recommended, typescript.configs.strict, pure("document"), pure("commands"), {
  files: ["{admin,play,shared}/**/*.{ts,tsx}"],
  extends: [typescript.configs.recommendedTypeChecked],
  languageOptions: { parserOptions: { projectService: true } },
  rules: { "@typescript-eslint/explicit-function-return-type": ["error", { allowExpressions: true }] },
});
