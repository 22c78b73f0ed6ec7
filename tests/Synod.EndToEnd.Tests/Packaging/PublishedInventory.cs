using static Synod.EndToEnd.Tests.Packaging.PublishedApplication;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>Publishes the inventory sample as an application outside the repository, and uses it.</summary>
internal static class PublishedInventory
{
    public static async Task CheckAsync(LocalFeed feed, string mode)
    {
        var directory = Directory.CreateDirectory(Path.Combine(feed.Directory, mode)).FullName;
        var sample = Path.Combine(SynodExecutable.Root, "samples", "Synod.Samples.Inventory");
        File.Copy(Path.Combine(sample, "Inventory.cs"), Path.Combine(directory, "Inventory.cs"));
        await File.WriteAllTextAsync(
            Path.Combine(directory, "Program.cs"),
            (await File.ReadAllTextAsync(Path.Combine(sample, "Program.cs")))
                .Replace("var app =", "Calls.AddTo(builder.Services);\nvar app =", StringComparison.Ordinal)
                .Replace(
                    "app.Run();",
                    """
                    app.MapGet("/calls", () => Calls.RunAsync(app.Services));
                    app.MapGet("/cleanup", () => app.Configuration["Cleanup"] ?? "");
                    app.Run();
                    """,
                    StringComparison.Ordinal));
        await File.WriteAllTextAsync(Path.Combine(directory, "Calls.cs"), DocumentedCalls.Source);
        await PublishAsync(feed, directory, mode);

        // First one fixed member, then the same directory with discovery.
        var peer = $"127.0.0.1:{TestPorts.Take()}";
        string[] settings = ["--Synod:Name=n1", $"--Synod:Members:n1=http://{peer}", "--Synod:RequestTimeout=00:01:00"];
        await RunAsync(directory, [.. settings, $"--Synod:ClientUrl=http://127.0.0.1:{TestPorts.Take()}"], async send =>
        {
            await UntilAsync(async () => await send("GET", "cleanup", "") == "runs");
            Assert.Equal(DocumentedCalls.Expected, await send("GET", "calls", ""));
            Assert.Equal("5", await send("POST", "stock/pen?count=5&delivery=d1", ""));
            Assert.Equal("true", await send("PUT", "orders/o1?item=pen&count=2", ""));
            Assert.Equal("false", await send("PUT", "orders/o2?item=pen&count=4", ""));
            // The key is config/Greeting, and the value is hi.
            await send(
                "POST", "synod/v3/kv/txn",
                """{"success":[{"request_put":{"key":"Y29uZmlnL0dyZWV0aW5n","value":"aGk="}}]}""");
            await UntilAsync(async () => await send("GET", "greeting", "") == "hi");
            Assert.Contains("\"inventory\"", await send("GET", "synod/console/status", ""), StringComparison.Ordinal);
            Assert.Contains("<title>Synod", await send("GET", "synod/", ""), StringComparison.Ordinal);
        });
        string[] discovery = ["--Synod:Discover=service:_peer.shop", $"--Services:shop:peer:0={peer}"];
        string[] founding = ["--Synod:Secret=not-a-real-secret", "--Synod:Founders=1"];
        await RunAsync(directory, [.. settings, .. discovery, .. founding], async send =>
        {
            Assert.Equal("5", await send("POST", "stock/pen?count=5&delivery=d1", ""));
            Assert.Equal("3", await send("GET", "stock/pen", ""));
            Assert.Equal("true", await send("DELETE", "orders/o1", ""));
            Assert.Equal("5", await send("GET", "stock/pen", ""));
        });
    }
}
