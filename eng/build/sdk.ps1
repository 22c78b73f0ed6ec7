# Included by run.ps1 and test.ps1: finds the .NET 11 SDK, or says how to install it and ends.
$env:DOTNET_CLI_TELEMETRY_OPTOUT = '1'
$env:DOTNET_NOLOGO = '1'
$env:DOTNET_CLI_UI_LANGUAGE = 'en'
Set-Location -LiteralPath (Split-Path (Split-Path $PSScriptRoot))

function Assert-Sdk {
    if (-not (Get-Command dotnet -ErrorAction SilentlyContinue) -or -not ((dotnet --list-sdks) -match '^11\.')) {
        [Console]::Error.WriteLine('The .NET 11 SDK is needed and was not found. Install it, and open a new terminal:')
        [Console]::Error.WriteLine('    winget install Microsoft.DotNet.SDK.11')
        exit 1
    }
}
