# What run.sh does, for Windows: builds Synod and starts a cluster. run.cmd starts it. It works in PowerShell 5.1.
. "$PSScriptRoot/sdk.ps1"
Assert-Sdk

[Console]::Error.WriteLine('Building synod for the .NET runtime; the first time takes about a minute ...')
# A restore for this system would change the committed lock files.
dotnet publish src/Synod.Server -c Release -v q -o artifacts/synod '-p:RunAnalyzers=false' `
    '-p:PublishReadyToRun=false' '-p:NuGetLockFilePath=obj/packages.release.lock.json'
if ($LASTEXITCODE -ne 0) {
    [Console]::Error.WriteLine('The build failed. If a file is in use, stop the running cluster first.')
    exit 1
}
if ($args.Count -gt 0 -and $args[0] -eq 'learn') {
    & artifacts/synod/synod @args
} else {
    & artifacts/synod/synod dev @args
}
exit $LASTEXITCODE
