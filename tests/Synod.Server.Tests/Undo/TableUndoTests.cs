using Synod.Contracts.Typed;
using Synod.Server.Tests.RowTools;

namespace Synod.Server.Tests.Undo;

[Trait("Category", "Slow")]
public sealed class TableUndoTests : RowsTest
{
    [Fact]
    public async Task Rows_return_and_a_newer_row_gives_up_its_unique_value_only_with_the_flag()
    {
        await BackUpAsync(
            LineOf("a", BillOf("A")), LineOf("b", BillOf("B")), LineOf("c", BillOf("C")), LineOf("d", BillOf("D")),
            LineOf("x", "1", "accounts"));
        var saved = await ValuesAsync();
        await DeleteAsync("a", Bills);
        await DeleteAsync("b", Bills);
        await DeleteAsync("x", "billing/accounts");
        await RowsAsync("import", FileOf(LineOf("c", BillOf("C", 7)), LineOf("new", BillOf("B"))), "--overwrite");

        Assert.Equal("create 2, equal 1, changed 1, newer 1", await UndoAsync(0, Bills, "--dry-run"));
        Assert.Equal("create 1, conflict 1", await UndoAsync(1, Bills));
        Assert.Equal("create 1, replace 1, delete 1", await UndoAsync(0, Bills, "--replace", "--delete"));
        Assert.Equal("create 1", await UndoAsync(0, "billing"));

        Assert.Equal(saved, await ValuesAsync());
    }

    [Fact]
    public async Task A_later_version_of_the_application_upgrades_the_rows_that_return()
    {
        await BackUpAsync(LineOf("a", BillOf("A", 150)));
        await StartAsync<NextBilling>();
        await RequireLoginsAsync();

        Assert.Equal("create 1", await UndoAsync(0, Bills));

        Assert.Contains("\"Total\":1.5,", (await GetAsync("a")).Value, StringComparison.Ordinal);
        Assert.Equal("equal 1", await UndoAsync(0, Bills, "--replace"));
    }

    [Fact]
    public async Task An_expired_row_neither_returns_nor_takes_a_newer_row_with_it()
    {
        await StartAsync<Offers>(static options => options.Time = new EarlyClock());
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf(OfferOf("gone", 2001), OfferOf("taken", 2001), OfferOf("open", 2999)));
        await RunAsync(0, "backup", PathOf("backup"));
        await StartAsync<Offers>();
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf(LineOf("taken", BillOf("paid"))));

        Assert.Equal("create 1, expired 2", await UndoAsync(0, Bills, "--replace", "--dry-run"));
        Assert.Equal("create 1", await UndoAsync(0, Bills, "--replace"));

        Assert.Contains("paid", (await GetAsync("taken")).Value, StringComparison.Ordinal);

        static string OfferOf(string key, int year) =>
            LineOf(key, BillOf(key).Replace("null", $"\"{year}-01-01T00:00:00Z\"", StringComparison.Ordinal));
    }

    private async Task BackUpAsync(params string[] lines)
    {
        await StartAsync<Billing>();
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf(lines));
        await RunAsync(0, "backup", PathOf("backup"));
    }

    private async Task DeleteAsync(string key, string table) =>
        await RowsAsync("delete", table, key, "--etag", (await GetAsync(key, table)).Etag);

    private async Task<List<string>> ValuesAsync() =>
        Parse(await RowsAsync("export", "-")).ConvertAll(static row => $"{row["key"]} {row["value"]}");

    private async Task<string> UndoAsync(int exitCode, string table, params string[] flags) => UndoTest.CountsOf(
        await RunAsync(exitCode, ["undo", PathOf("backup"), "--rows", table, "--yes", "--json", .. flags]));

    private sealed class EarlyClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch;
    }

    private sealed class Offers() : ContractState(BillingJson.Default)
    {
        public Table<Bill> Bills => Table<Bill>("bills");

        public TableIndex<Bill> ByDue => Bills.ExpiryIndex(nameof(Bill.Due));
    }
}
