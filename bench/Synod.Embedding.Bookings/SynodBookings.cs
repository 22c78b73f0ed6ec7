using System.Diagnostics;
using System.Globalization;
using Synod.Embedding.Proposals;

namespace Synod.Embedding.Bookings;

/// <summary>The seats as typed state.</summary>
internal sealed class SynodBookings(SynodNode node) : IBookings
{
    private const int RowsPerFill = 1000;

    private readonly Replicated<Hall> _hall = node.StateMachine<Hall>("hall");

    public static async Task<SynodBookings> StartAsync(
        int number, string directory, int members = Instances.Count, bool isPeer = false)
    {
        var firstPort = isPeer ? 24905 : 24900;
        var options = new SynodNodeOptions { Name = $"n{number}", DataDirectory = directory };
        options.RequestTimeout = TimeSpan.FromSeconds(30); // As in Npgsql.
        for (var member = 1; member <= members; member++)
        {
            options.Members[$"n{member}"] = $"http://127.0.0.1:{firstPort + member}";
        }
        return new(await SynodNode.StartAsync(options.AddStateMachine<Hall>("hall")));
    }

    /// <summary>Reads the seats of random shows among a thousand rows and among a million, in turns.</summary>
    public static async Task MeasureRangesAsync(string directory)
    {
        const int Reads = 5000;
        await using var alone = await SynodBookings.StartAsync(1, directory, members: 1);
        (string Table, int Rows, List<double> Local, List<double> Linearizable)[] tables =
            [("few", 1000, [], []), ("many", 1_000_000, [], [])];
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await Task.WhenAll(tables.Select(table => alone.FillAsync(table.Table, table.Rows)));
        Console.WriteLine($"memory: {(GC.GetTotalMemory(forceFullCollection: true) - before) >> 20} MiB");
        for (var read = 0; read < 2 * Reads; read++)
        {
            foreach (var (table, rows, local, linearizable) in tables)
            {
                local.Add(await TimeAsync(show => alone._hall.ReadLocalAsync(SeatsOf(table, show)), rows));
                linearizable.Add(await TimeAsync(show => alone._hall.ReadAsync(SeatsOf(table, show)), rows));
            }
        }
        foreach (var (_, rows, local, linearizable) in tables) // The first half warms up.
        {
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"20 of {rows} rows, median microseconds: local {Load.MiddleOf(local[Reads..]):F1}, "
                + $"linearizable {Load.MiddleOf(linearizable[Reads..]):F1}"));
        }

        static Func<Hall, List<Seat>> SeatsOf(string table, string show) =>
            hall => [.. hall.Of(table).WithPrefix(show).Values];

        static async Task<double> TimeAsync(Func<string, Task<List<Seat>>> read, int rows)
        {
            var (show, began) = (IBookings.SeatOf(Random.Shared.Next(rows))[..^2], Stopwatch.GetTimestamp());
            return (await read(show)).Count == 20
                ? Stopwatch.GetElapsedTime(began).TotalMicroseconds
                : throw new InvalidOperationException($"{show} lacks seats");
        }
    }

    public Task FillAsync() => FillAsync("seats", IBookings.Seats);

    public Task<int> BookAsync(string seat, string customer) => _hall.ExecuteAsync(new Book(seat, customer));

    public Task<int> BookOnceAsync(string seat, string customer) =>
        _hall.ExecuteAsync(new Book(seat, customer), requestId: $"{Random.Shared.NextInt64():x16}");

    public Task<List<(string Seat, int Bookings)>> FindAsync(string customer) =>
        _hall.ReadAsync(hall => hall.Find(customer));

    public ValueTask DisposeAsync() => node.DisposeAsync();

    private async Task FillAsync(string table, int rows)
    {
        for (var first = 0; first < rows; first += RowsPerFill)
        {
            await _hall.ExecuteAsync(new Fill(table, first, RowsPerFill));
        }
    }
}
