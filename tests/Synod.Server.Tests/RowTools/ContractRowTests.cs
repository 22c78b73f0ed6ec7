using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Server.Tests.RowTools;

public sealed partial class ContractRowTests : RowsTest
{
    private const string People = "billing/people";
    private const string Ann = """{"Home":{"City":"Ulm","Floor":4},"Since":"2030-01-31 12:00:00+00","Stage":"Paid"}""";

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Edits_and_exports_through_an_older_version_keep_inner_properties()
    {
        await using (await StartAsync<Club<Home>>(UseOneDirectory))
        {
            await RowsAsync("tables"); // The cluster has now recorded this version.
        }
        await using (await StartAsync<Club<NextHome>>(UseOneDirectory))
        {
            await RequireLoginsAsync();
            await RowsAsync("put", People, "ann", Ann);
        }
        await StartAsync<Club<Home>>(UseOneDirectory);

        var (value, etag) = await GetAsync("ann", People);
        Assert.Equal("""{"City":"Ulm","Floor":4}""", Parse(value)[0]["Home"]!.ToJsonString());
        await RefusedAsync("Floor is missing", "put", People, "ann", With(value, ",\"Floor\":4", ""), "--etag", etag);
        await RefusedAsync("no property $.Home.Flor", "put", People, "bob", With(value, "Floor", "Flor"));
        await RowsAsync("put", People, "ann", With(value, "Ulm", "Bonn"), "--etag", etag);
        var found = await RowsAsync("find", People, "Home.City=Bonn", "Since=2030-01-31 13:00:00+0100");
        await RowsAsync("import", FileOf(With(found, "Bonn", "Kiel")), "--update");
        var export = await RowsAsync("export", "-");
        Assert.DoesNotContain("HasPaid", export, StringComparison.Ordinal);
        await RunAsync(0, "backup", PathOf("backup"));
        Assert.Equal(export, await RowsAsync("export", "-", "--backup", PathOf("backup")));

        await StartAsync<Club<Home>>();
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf(export));
        var copy = TestState.Open<Club<NextHome>>(FileOf(await RowsAsync("export", "-")), "billing");
        Assert.Equal(new("Kiel", 4), copy.State.People["ann"].Home);

        void UseOneDirectory(SynodNodeOptions options) => options.DataDirectory = PathOf("data");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_unit_test_tries_a_version_on_an_export_or_a_backup()
    {
        await StartAsync<Club<NextHome>>();
        await RequireLoginsAsync();
        await RowsAsync("put", People, "ann", Ann);
        await RowsAsync("export", PathOf("rows"));
        await RunAsync(0, "backup", PathOf("backup"));

        foreach (var file in new[] { PathOf("rows"), PathOf("backup") })
        {
            Assert.Equal(["ann"], TestState.Open<Club<NextHome>>(file, "billing").State.ByCity.Find("Ulm").Keys);
            var refusal = Assert.Throws<StateFormatException>(() => TestState.Open<CarelessClub>(file, "billing"));
            Assert.Contains("RowUpgrade.Remove(\"Home.Floor\")", refusal.Message, StringComparison.Ordinal);
            Assert.Throws<ArgumentException>(() => TestState.Open<Club<NextHome>>(file, "biling"));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_row_that_stops_the_move_is_repaired_without_the_old_program()
    {
        const string Marked = "bills/bills", Mark = """["$uncertain",[7]]""";
        DirectoryArchive.Unpack(Release.PathOf("format-8-marks.tar.br"), PathOf(""));
        var node = await StartAsync(options =>
        {
            options.AddStateMachine<Counter>("counter").AddStateMachine<Invoices>("bills");
            options.RestoreFrom = PathOf("all.backup");
        });
        var invoices = node.StateMachine<Invoices>("bills");
        await RequireLoginsAsync();
        await UntilAsync(() => invoices.Problem is not null);
        Assert.Matches(@"bills\[bill 7\].*Lines\[\].Count.*synod rows put", invoices.Problem);

        var (value, etag) = await GetAsync("bill 7", Marked);
        Assert.Contains(Mark, value, StringComparison.Ordinal);
        Assert.Contains("as it is stored", await RowsAsync("get", Marked, "bill 8"), StringComparison.Ordinal);
        await RefusedAsync("pass its etag", "put", Marked, "bill 7", value);
        await RefusedAsync("not admitted", "put", Marked, "new", value);
        await RowsAsync("put", Marked, "bill 7", With(value, Mark, "7"), "--etag", etag);
        await UntilAsync(() => invoices.Problem is null);

        Assert.Equal(
            Enumerable.Range(1, 40),
            await invoices.ReadAsync(static state => state.All.Values.Select(bill => bill.Lines[0].Count).Order()));
    }

    private static string With(string text, string from, string to) => text.Replace(from, to, StringComparison.Ordinal);

    private static async Task UntilAsync(Func<bool> condition)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!condition())
        {
            await Task.Delay(20, patience.Token);
        }
    }

    private enum InvoiceStage { Open, Paid, Cancelled }

    private sealed record InvoiceLine(string Item, int Count) : OpenRecord;

    private sealed record Invoice(
        decimal Amount, InvoiceStage Stage, DateTimeOffset Due, List<InvoiceLine> Lines, string? Note) : OpenRecord;

    /// <summary>The state of the archive. It stores the count that its last version has calculated.</summary>
    private sealed class Invoices() : ContractState(InvoiceJson.Default)
    {
        public Table<Invoice> All => Table<Invoice>("bills");

        public Table<InvoiceStage> Stages => Table<InvoiceStage>("stages");

        public Cell<decimal> Sum => Cell("sum", 0m);
    }

    [JsonSerializable(typeof(Invoice))]
    private sealed partial class InvoiceJson : JsonSerializerContext;
}
