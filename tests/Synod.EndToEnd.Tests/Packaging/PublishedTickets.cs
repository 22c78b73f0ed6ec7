using static Synod.EndToEnd.Tests.Packaging.PublishedApplication;

namespace Synod.EndToEnd.Tests.Packaging;

/// <summary>Publishes the ticket shop as an application outside the repository, and upgrades it.</summary>
internal static class PublishedTickets
{
    private const string Payment = "shows/hamlet/A1/buy?customer=ann&payment=p1";

    /// <summary>The first version sells a seat whose price only the second one knows.</summary>
    private const string SaleBesideRoute = """
        app.MapGet("/beside", () =>
        {
            var old = new Synod.Contracts.Typed.TestState<Synod.Samples.Tickets.First.BoxOffice>();
            var next = old.StartBeside<Synod.Samples.Tickets.Second.BoxOffice>();
            old.Execute(new Synod.Samples.Tickets.First.Hold("hamlet/A1", "ann"));
            next.Execute(new Synod.Samples.Tickets.Second.Hold("hamlet", "A2", "bob"));
            old.Execute(new Synod.Samples.Tickets.First.Buy("hamlet/A2", "bob"));
            return string.Join(", ", next.State.Seats.Values.Select(seat => $"{seat.Price} {seat.Code is not null}"));
        });
        app.Run();
        """;

    public static async Task CheckAsync(LocalFeed feed, string mode)
    {
        var directory = Directory.CreateDirectory(Path.Combine(feed.Directory, mode)).FullName;
        var sample = Path.Combine(SynodExecutable.Root, "samples", "Synod.Samples.Tickets");
        foreach (var folder in new[] { "", "First", "Second" })
        {
            foreach (var file in Directory.GetFiles(Path.Combine(sample, folder), "*.cs"))
            {
                File.Copy(file, Path.Combine(directory, folder + Path.GetFileName(file)));
            }
        }
        var program = Path.Combine(directory, "Program.cs");
        var source = await File.ReadAllTextAsync(program);
        await File.WriteAllTextAsync(program, source.Replace("app.Run();", SaleBesideRoute, StringComparison.Ordinal));
        await PublishAsync(feed, directory, mode);

        var (code, member) = ("", $"--Synod:Members:n1=http://127.0.0.1:{TestPorts.Take()}");
        string[] settings = ["--Synod:Name=n1", member, "--Synod:RequestTimeout=00:01:00"];
        await RunAsync(directory, settings, async send =>
        {
            Assert.Equal("true", await send("POST", "shows/hamlet/A1/hold?customer=ann", ""));
            code = await send("POST", Payment, "");
            Assert.Equal("25 False, 26 True", await send("GET", "beside", ""));
        });
        await RunAsync(directory, [.. settings, "--Version=2"], async send =>
        {
            Assert.Equal(code, await send("POST", Payment, ""));
            Assert.Equal("false", await send("POST", "shows/hamlet/A1/hold?customer=bob", ""));
            Assert.Equal("true", await send("POST", "shows/hamlet/A2/hold?customer=ann", ""));
            Assert.Equal("""["hamlet/A2","hamlet/A1"]""", await send("GET", "dearest", ""));
            Assert.Equal("""["hamlet/A1"]""", await send("GET", $"codes/{code}", ""));
            Assert.Equal("20", await send("POST", "vouchers/7?amount=20", ""));
            Assert.Equal("25", await send("POST", "vouchers/7?amount=5", ""));
        });
    }
}
