# Add this file to compose.yaml to serve only users, from the first request. root gets the password in $ROOT_PASSWORD.
x-auth: &auth
  environment:
    SYNOD_REQUIRE_AUTH: "true"
    SYNOD_ROOT_PASSWORD_FILE: /run/secrets/root-password
  secrets: [root-password]

services:
  n1: *auth
  n2: *auth
  n3: *auth

secrets:
  root-password:
    environment: ROOT_PASSWORD
