# Runs the tests of a plain "dotnet test", and adds up their results. test.cmd starts it. It works in PowerShell 5.1.
$Project, $Filter, $rest = $args | Where-Object { $_ -ne '--quick' } # Every run of this script is a quick one.
. "$PSScriptRoot/../build/sdk.ps1"
Assert-Sdk

$target = 'Synod.slnx'
if ($Project) {
    $target = Get-ChildItem tests -Filter *.csproj -Depth 2 |
        Where-Object { $_.BaseName -in $Project, "Synod.$Project.Tests" } | ForEach-Object { $_.FullName }
}
if (-not $target -or $rest -or "$Filter" -like '-*') {
    [Console]::Error.WriteLine('usage: ./test [PROJECT [FILTER]], with a project such as paxos or storage')
    exit 2
}
$options = '-tl:off', '-p:RunAnalyzers=false', '-p:SkipBrowserExplorer=true'
if ($Filter) { $options += '--filter', $Filter }

dotnet test $target @options --blame-hang-timeout 5m --blame-hang-dump-type none | Tee-Object -Variable lines
$passed = $failed = 0
foreach ($result in [regex]::Matches("$lines", '! +- Failed: +(\d+), Passed: +(\d+)')) {
    $failed += [int] $result.Groups[1].Value
    $passed += [int] $result.Groups[2].Value
}
# A build that fails, or a crash, counts too.
if ($LASTEXITCODE -ne 0 -and $failed -eq 0) { $failed = 1 }
"$passed passed, $failed failed"
exit [int] ($failed -gt 0 -or $passed -eq 0)
