using System.Diagnostics;
using System.Text;
using Synod.EndToEnd.Tests;

namespace Synod.Server.Tests.RowTools;

public sealed class RowTransferTests : RowsTest
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_backup_of_an_application_gives_its_export_and_a_later_version_imports_it()
    {
        var node = await StartAsync<Billing>(static options => options.AddStateMachine<Counter>("counter"));
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf(LineOf("a", BillOf("A", 150)), LineOf("b", BillOf("B"))));
        var live = await RowsAsync("export", "-");
        await RunAsync(0, "backup", PathOf("backup"));
        await node.DisposeAsync();

        await RowsAsync("export", PathOf("rows"), "--backup", PathOf("backup"));
        Assert.Equal(live.ReplaceLineEndings("\n"), await File.ReadAllTextAsync(PathOf("rows")));

        await StartAsync<NextBilling>();
        await RequireLoginsAsync();
        await RefusedAsync(
            "line 2: bills[b] has Void", "import", FileOf(live.Replace("Open", "Void", StringComparison.Ordinal)));
        await RowsAsync("import", PathOf("rows"));
        Assert.Contains("\"Total\":1.5,", (await GetAsync("a")).Value, StringComparison.Ordinal);
        Assert.Contains("2 equal", await RowsAsync("import", PathOf("rows")), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_import_reads_standard_input()
    {
        await StartAsync<Billing>();
        await RequireLoginsAsync();
        string[] words = ["rows", "import", "-", "--endpoints", Endpoint, "--user", "root:secret"];
        var start = new ProcessStartInfo(await SynodExecutable.PathAsync(), words) { RedirectStandardInput = true };
        using var import = Process.Start(start)!;

        await import.StandardInput.WriteLineAsync(LineOf("a", BillOf("A", 150)));
        import.StandardInput.Close();
        await import.WaitForExitAsync();

        Assert.Equal(0, import.ExitCode);
        Assert.Contains("\"Total\":150,", (await GetAsync("a")).Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_of_the_release_is_exported_only_if_it_is_whole()
    {
        Endpoint = $"127.0.0.1:{TestPorts.Take()}";
        var backup = Release.PathOf("format-1-application.backup");
        var rows = Parse(await RowsAsync("export", "-", "--backup", backup));
        Assert.Equal(
            ["hamlet/A1 ann", "hamlet/A2 zoë"], rows.Select(static row => $"{row["key"]} {row["value"]!["Customer"]}"));

        await File.WriteAllBytesAsync(PathOf("cut"), (await File.ReadAllBytesAsync(backup))[..^1]);
        await RefusedAsync("incomplete", "export", PathOf("rows"), "--backup", PathOf("cut"));
        await RefusedAsync("has no rows", "export", PathOf("rows"), "--backup", Release.PathOf("format-1.backup"));
        Assert.False(File.Exists(PathOf("rows")));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_import_continues_and_an_export_is_of_one_moment()
    {
        var billing = (await StartAsync<Billing>()).StateMachine<Billing>("billing");
        await RequireLoginsAsync();
        List<string> lines = [.. Enumerable.Range(1000, 2000).Select(static i => LineOf($"{i}", "0", "accounts"))];
        await RefusedAsync("line 2001", "import", FileOf([.. lines, LineOf("x", "true", "accounts")]));
        await RowsAsync("import", FileOf(lines[..300]));
        await billing.ExecuteAsync(new Transfer("1001", "1002"));
        await RefusedAsync("1700 added, 0 replaced, 298 equal, 2 refused", "import", FileOf(lines));

        var export = Task.Run(() => RowsAsync("export", "-"));
        while (!export.IsCompleted)
        {
            await billing.ExecuteAsync(new Transfer("1000", "2999"));
        }

        var values = Parse(await export).ToDictionary(static row => $"{row["key"]}", static row => (long)row["value"]!);
        Assert.Equal((1 - values["moved"], values["moved"] - 1), (values["1000"], values["2999"]));
        Assert.Equal((2001, 1), (values.Count, values["1002"]));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_update_replaces_only_rows_that_are_as_they_were_exported()
    {
        await StartAsync<Billing>();
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf("abc".Select(static key => LineOf($"{key}", BillOf($"{key}")))));
        var edited = (await RowsAsync("export", "-")).Replace(":100,", ":7,", StringComparison.Ordinal);
        await RowsAsync("put", Bills, "b", BillOf("b", 5), "--etag", (await GetAsync("b")).Etag);
        await RowsAsync("delete", Bills, "c", "--etag", (await GetAsync("c")).Etag);

        await RefusedAsync("Count is missing", "import", Changed(",\"Count\":2", ""), "--update");
        await RefusedAsync("no property $.Tip", "import", Changed("\"Due\"", "\"Tip\":1,\"Due\""));
        await RowsAsync("import", FileOf(edited), "--overwrite", "--dry-run");
        await RefusedAsync("0 added, 1 replaced, 0 equal, 2 refused", "import", FileOf(edited), "--update");
        Assert.Equal(BillOf("b", 5), (await GetAsync("b")).Value);
        Assert.Contains(
            "1 added, 1 replaced, 1 equal", await RowsAsync("import", FileOf(edited), "--overwrite"),
            StringComparison.Ordinal);

        string Changed(string from, string to) => FileOf(edited.Replace(from, to, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_import_replaces_no_exported_amount_by_a_calculation()
    {
        await StartAsync<Billing>();
        await RequireLoginsAsync();

        await RefusedAsync("$[].Gross", "import", Exported("""[{"Net":100,"Gross":107}]"""));
        await RowsAsync("import", Exported("""[{"Net":100,"Gross":119},{"Net":200}]"""));

        string Exported(string prices) => FileOf(LineOf("a", prices + ",\"format\":0", "prices"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Two_spellings_of_an_id_are_one_key()
    {
        const string Payer = """{"Parent":{"Value":7}}""";
        await StartAsync<Billing>();
        await RequireLoginsAsync();
        var file = FileOf(LineOf("42", Payer, "payers"), LineOf("042", Payer, "payers"));

        await RefusedAsync("line 2: line 1 has the same key", "import", file, "--overwrite");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_file_is_read_exactly_or_refused_with_its_line()
    {
        await StartAsync<Billing>();
        await RequireLoginsAsync();
        var line = LineOf("ü", "1", "accounts");
        await RefusedAsync("line 3: line 1 has the same key", "import", FileOf(line, "", line));
        await RefusedAsync("has no rows", "import", FileOf(""));
        await RefusedAsync("line 2", "import", FileOf(line, line[..^1]));
        await RefusedAsync("line 1", "import", FileOf(LineOf("a", BillOf("\\ud800"))));
        foreach (var encoding in new[] { Encoding.Latin1, Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            await File.WriteAllTextAsync(PathOf("rows"), line, encoding);
            await RefusedAsync("not UTF-8", "import", PathOf("rows"));
        }

        await File.WriteAllTextAsync(PathOf("rows"), $"\r\n{line}\r\n", Encoding.UTF8); // With a byte order mark.
        await RowsAsync("import", PathOf("rows"));
        Assert.Equal("ü", $"{Parse(await RowsAsync("export", "-")).Single()["key"]}");
    }
}
