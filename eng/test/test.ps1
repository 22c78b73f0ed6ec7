# Runs the tests that need only the SDK, on any system. test.cmd starts it. It works in PowerShell 5.1.
$Project, $Filter, $rest = $args | Where-Object { $_ -ne '--quick' } # Every run of this script is a quick one.
. "$PSScriptRoot/../build/sdk.ps1"
Assert-Sdk

# These projects have passed under Wine. ./test.sh runs the others.
$names = if ($Project) { $Project } else { 'Paxos', 'Storage', 'Hosting', 'Embedding' }
$folders = foreach ($name in $names) {
    Get-ChildItem tests -Filter *.csproj -Depth 2 | ForEach-Object { $_.Directory } |
        Where-Object { $_.Name -in $name, "Synod.$name.Tests" }
}
if (-not $folders -or $rest -or "$Filter" -like '-*') {
    [Console]::Error.WriteLine('usage: ./test [PROJECT [FILTER]], with a project such as paxos or storage')
    exit 2
}
$conditions = @('Category!=Long', 'Category!=System', 'Category!=Root')
if (-not $IsLinux) { $conditions += 'System!=Linux' }
if ($Filter) { $conditions += "FullyQualifiedName~$Filter" }

$passed = $failed = 0
foreach ($folder in $folders) {
    dotnet test $folder.FullName -c Release --filter ($conditions -join '&') '-p:RunAnalyzers=false' `
        --blame-hang-timeout 5m --blame-hang-dump-type none | Tee-Object -Variable lines
    $good = $bad = 0
    if ("$lines" -match '! +- Failed: +(\d+), Passed: +(\d+)') { $bad, $good = [int] $Matches[1], [int] $Matches[2] }
    # A build that fails, or a crash, counts too.
    if ($LASTEXITCODE -ne 0 -and $bad -eq 0) { $bad = 1 }
    $passed += $good
    $failed += $bad
}
"$passed passed, $failed failed"
exit [int] ($failed -gt 0 -or $passed -eq 0)
