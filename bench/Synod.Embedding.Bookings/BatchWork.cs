using System.Globalization;
using Synod.Contracts.Typed;
using Synod.TypedState.Replication;

namespace Synod.Embedding.Bookings;

/// <summary>The cost of work on many rows, in clusters in memory.</summary>
internal static class BatchWork
{
    private const int RowsPerFill = 1000;
    private const int Rounds = 15;

    /// <summary>The processor time of one command that finds 4,000 rows, by key and by an index.</summary>
    public static async Task MeasureLookupsAsync()
    {
        await using var cluster = await StartAsync(members: 1, static () => new Cards());
        var cards = CardsAt(cluster, 0);
        await FillAsync(cards, Look.Rows, withAccounts: true);
        foreach (var (isMutable, writes) in new[] { (false, false), (false, true), (true, false), (true, true) })
        {
            List<double> byKey = [], byIndex = [];
            for (var round = 0; round < Rounds; round++)
            {
                byKey.Add(await TimeAsync(new Look(ByIndex: false, isMutable, writes)));
                byIndex.Add(await TimeAsync(new Look(ByIndex: true, isMutable, writes)));
            }
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{(isMutable ? "set" : "init")}, {(writes ? "changes" : "reads")}: "
                + $"at best {byKey.Min():F1} ms by key, {byIndex.Min():F1} ms by index"));
        }

        async Task<double> TimeAsync(Look command)
        {
            var before = Environment.CpuUsage.TotalTime;
            await cards.ExecuteAsync(command);
            return (Environment.CpuUsage.TotalTime - before).TotalMilliseconds;
        }
    }

    /// <summary>The processor time of a booking on one replica without a node, after some rounds to warm up.</summary>
    public static void MeasureCommands()
    {
        const int Commands = 40_000;
        var hall = new TestState<Hall>();
        for (var first = 0; first < IBookings.Seats; first += RowsPerFill)
        {
            hall.Execute(new Fill("seats", first, RowsPerFill));
        }
        foreach (var hasIds in new[] { false, true })
        {
            var time = Enumerable.Range(0, Rounds / 2).Select(_ => Time(hasIds)).ToList()[^3..].Average();
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{(hasIds ? "with" : "without")} ids: {time:F1} us"));
        }

        double Time(bool hasIds)
        {
            var before = Environment.CpuUsage.TotalTime;
            for (var command = 0; command < Commands; command++)
            {
                var seat = Random.Shared.Next(IBookings.Seats);
                var booking = new Book(IBookings.SeatOf(seat), IBookings.CustomerOf(command));
                hall.Execute(booking, hasIds ? $"{Random.Shared.NextInt64():x16}" : null);
            }
            return (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / Commands;
        }
    }

    /// <summary>The processor time of a rolling restart of three members, without and with a new conversion.</summary>
    public static async Task MeasureConversionAsync()
    {
        const int Rows = 200_000;
        var converts = false;
        await using var cluster = await StartAsync(members: 3, () => converts ? new ConvertedCards() : new Cards());
        await FillAsync(CardsAt(cluster, 0), Rows, withAccounts: false);
        foreach (var hasConversion in new[] { false, true })
        {
            converts = hasConversion;
            var before = Environment.CpuUsage.TotalTime;
            for (var member = 0; member < cluster.Nodes.Count; member++)
            {
                await cluster.RestartAsync(member);
                await CardsAt(cluster, member).ReadAsync(static state => state.All.ContainsKey(""));
            }
            while (converts && !await CardsAt(cluster, 0).ReadAsync(IsConverted))
            {
                await Task.Delay(500);
            }
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{Rows} rows, {(converts ? "conversion" : "restart")}: "
                + $"{(Environment.CpuUsage.TotalTime - before).TotalSeconds / 3:F1} s for each member"));
        }

        // The rows are stored again in the order of their keys.
        static bool IsConverted(Cards state)
        {
            var before = ConversionCount.OfThread;
            return state.All.TryGetValue($"{Rows - 1:D6}", out _) && ConversionCount.OfThread == before;
        }
    }

    private static Replicated<Cards> CardsAt(SynodTestCluster cluster, int member) =>
        cluster.Nodes[member].StateMachine<Cards>("cards");

    private static Task<SynodTestCluster> StartAsync(int members, Func<Cards> create) => SynodTestCluster.StartAsync(
        members, options => options.AddStateMachine("cards", _ => create()).RequestTimeout = TimeSpan.FromMinutes(5));

    private static async Task FillAsync(Replicated<Cards> cards, int rows, bool withAccounts)
    {
        for (var first = 0; first < rows; first += RowsPerFill)
        {
            await cards.ExecuteAsync(new Issue(first, RowsPerFill, withAccounts));
        }
    }
}
