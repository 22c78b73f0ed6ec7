@powershell -NoProfile -ExecutionPolicy Bypass -File "%~dp0eng\build\run.ps1" %*
