@powershell -NoProfile -ExecutionPolicy Bypass -File "%~dp0eng\test\test.ps1" %*
