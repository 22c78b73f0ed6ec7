using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Synod.Embedding.Proposals;

namespace Synod.Embedding.Bookings;

/// <summary>The seats in one system. Each has a customer, with an index, and counts its bookings.</summary>
internal interface IBookings : IAsyncDisposable
{
    const int Seats = 100_000;

    Task FillAsync();

    /// <summary>Gives a seat to a customer, and returns its number of bookings.</summary>
    Task<int> BookAsync(string seat, string customer);

    /// <summary>The same with a new request id, if the system has such ids.</summary>
    Task<int> BookOnceAsync(string seat, string customer) => BookAsync(seat, customer);

    /// <summary>The seats of a customer, with every booking that was done before.</summary>
    Task<List<(string Seat, int Bookings)>> FindAsync(string customer);

    /// <summary>A show has twenty seats.</summary>
    static string SeatOf(int number) =>
        string.Create(CultureInfo.InvariantCulture, $"{number / 20:D6}/{number % 20:D2}");

    static string CustomerOf(int number) => string.Create(CultureInfo.InvariantCulture, $"customer{number}");
}

/// <summary>Three processes of this program, controlled through their standard input.</summary>
internal sealed class Instances(string system, string directory, string? executable = null) : IDisposable
{
    public const int Count = 3;

    /// <summary>The requests that each instance has under way.</summary>
    public const int Callers = 32;

    private const int HotSeats = 10;

    private readonly List<Process> _processes =
    [
        .. Enumerable.Range(1, Count).Select(number => Process.Start(new ProcessStartInfo(
            executable ?? Environment.ProcessPath!,
            ["instance", system, $"{number}", Path.Combine(directory, $"n{number}")])
        {
            RedirectStandardInput = true, // Its end stops the instance, also if this process is killed.
            RedirectStandardOutput = true,
        })!),
    ];

    public static string[] Loads { get; } = ["different", "ids", "hot", "reads"];

    public static async Task RunOneAsync(string system, int number, string directory)
    {
        await using IBookings bookings = system switch
        {
            "synod" => await SynodBookings.StartAsync(number, directory),
            "other" => await SynodBookings.StartAsync(number, directory, isPeer: true),
            _ => new PostgresBookings(),
        };
        while (await Console.In.ReadLineAsync() is { } line)
        {
            if (line.Split(' ') is not [var load, var seconds])
            {
                await bookings.FillAsync();
                Console.WriteLine("filled");
                continue;
            }
            var seats = load == "hot" ? HotSeats : IBookings.Seats;
            Console.WriteLine(await Load.RunAsync(
                () => load == "reads" ? bookings.FindAsync(AnyCustomer())
                    : load == "ids" ? bookings.BookOnceAsync(AnySeat(seats), AnyCustomer())
                    : bookings.BookAsync(AnySeat(seats), AnyCustomer()),
                Callers, TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture))));
        }

        static string AnySeat(int seats) => IBookings.SeatOf(Random.Shared.Next(seats));

        static string AnyCustomer() => IBookings.CustomerOf(Random.Shared.Next(IBookings.Seats));
    }

    public Task FillAsync() => AskAsync(_processes[0], "fill");

    /// <param name="load">One of <see cref="Loads"/>.</param>
    /// <param name="seconds">Its duration.</param>
    /// <param name="servers">Further processes whose time counts.</param>
    public async Task<Load> RunAsync(string load, int seconds, Func<IEnumerable<int>> servers)
    {
        var before = ProcessorTime();
        var all = (await Task.WhenAll(_processes.Select(each => AskAsync(each, $"{load} {seconds}"))))
            .Select(Load.Parse).ToList();
        var rate = all.Sum(static each => each.PerSecond);
        return new(rate, all.Max(static each => each.Median), all.Max(static each => each.P99))
        {
            ProcessorTime = (ProcessorTime() - before) / (rate * seconds),
        };

        double ProcessorTime() => servers().Concat(_processes.Select(static each => each.Id)).Sum(MicrosecondsOf);
    }

    public void Dispose() => _processes.ForEach(static process =>
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
    });

    private static double MicrosecondsOf(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            return process.TotalProcessorTime.TotalMicroseconds;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return 0; // A worker of autovacuum has ended.
        }
    }

    private static async Task<string> AskAsync(Process process, string question)
    {
        await process.StandardInput.WriteLineAsync(question);
        return await process.StandardOutput.ReadLineAsync()
            ?? throw new InvalidOperationException("an instance has ended");
    }
}
