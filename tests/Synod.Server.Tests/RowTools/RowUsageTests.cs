namespace Synod.Server.Tests.RowTools;

[Trait("Category", "Slow")]
public sealed class RowUsageTests : RowsTest
{
    [Fact]
    public async Task The_usage_shows_the_tables_that_a_user_may_read()
    {
        await StartAsync<Billing>();
        await AddUserAsync("clerk", "READ", "rows/billing/bills");
        await AddUserAsync("guest", "READ", "rows/billing/other");
        await RequireLoginsAsync();
        await RowsAsync("import", FileOf(LineOf("a", BillOf("A")), LineOf("b", BillOf("B"))));

        Assert.Contains("synod usage --rows=billing/", await RunAsync(0, "usage"), StringComparison.Ordinal);
        User = "clerk";
        Assert.Matches(@" 2 +\(all\)\s+\d.* 2 +billing/bills\s*$", await RunAsync(0, "usage", "--rows=billing"));
        User = "guest";
        Assert.DoesNotContain("billing", await RunAsync(0, "usage"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_instance_that_serves_no_rows_does_not_name_its_tables_and_says_so()
    {
        await StartAsync<Billing>(static options => (options.AllowDataAccess, options.AllowRowEdits) = (false, false));

        var usage = await RunAsync(0, "usage", "--json");

        Assert.DoesNotContain("billing", usage, StringComparison.Ordinal);
        Assert.Contains("AllowDataAccess", usage, StringComparison.Ordinal);
    }
}
