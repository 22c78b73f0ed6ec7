// The rules for new JavaScript files. eng/lint/lint.sh uses them from the root of the repository.
import js from '@eslint/js';
import globals from 'globals';

const browserFiles = ['**/wwwroot/**', 'eng/site/template/**'];

export default [
  js.configs.recommended,
  { files: browserFiles, languageOptions: { globals: { ...globals.browser, ...globals.worker } } },
  { ignores: browserFiles, languageOptions: { globals: globals.node } },
];
