# Sourced by test.sh: lints the Python, shell and JavaScript files that are newer than the release.
# shellcheck shell=bash

# The files that the release had. They are exempt.
lint_exempt=eng/lint/lint-exempt.txt

# Arguments: patterns of git ls-files.
files_to_lint() {
  git ls-files --cached --others --exclude-standard "$@" | grep -vxFf "$lint_exempt"
}

lint_all() {
  local status=0
  files_to_lint '*.sh' .ci/run | xargs -r shellcheck --external-sources || status=1
  files_to_lint '*.py' | xargs -r flake8 --max-line-length 120 || status=1
  files_to_lint '*.py' ':!tests' | xargs -r mypy --strict --follow-imports silent --cache-dir artifacts/mypy || status=1
  files_to_lint '*.js' '*.mjs' '*.cjs' |
    xargs -r eng/lint/eslint/node_modules/.bin/eslint --config eng/lint/eslint/eslint.config.mjs --max-warnings 0 || status=1
  return "$status"
}
