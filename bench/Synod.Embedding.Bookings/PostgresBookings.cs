using System.Diagnostics;
using System.Globalization;
using Npgsql;

namespace Synod.Embedding.Bookings;

/// <summary>The seats in PostgreSQL. A request is one prepared statement, which is its own transaction.</summary>
internal sealed class PostgresBookings : IBookings
{
    private readonly NpgsqlDataSource _source = NpgsqlDataSource.Create(
        $"Host=127.0.0.1;Port={PostgresServers.Port};Username=bench;Database=postgres;SSL Mode=Disable;"
        + $"GSS Encryption Mode=Disable;Maximum Pool Size={Instances.Callers};Max Auto Prepare=8;"
        + "No Reset On Close=true");

    public async Task FillAsync()
    {
        await using var fill = _source.CreateCommand($"""
            create table seats (seat text collate "C" primary key, customer text collate "C", bookings int);
            insert into seats select to_char(n / 20, 'FM000000') || '/' || to_char(n % 20, 'FM00'), 'customer' || n, 0
                from generate_series(0, {IBookings.Seats - 1}) n;
            create index on seats (customer);
            analyze seats
            """);
        await fill.ExecuteNonQueryAsync();
        await using var standby = _source.CreateCommand("select sync_state from pg_stat_replication");
        if (await standby.ExecuteScalarAsync() is not "sync")
        {
            throw new InvalidOperationException("PostgreSQL has no synchronous standby");
        }
    }

    public async Task<int> BookAsync(string seat, string customer)
    {
        await using var book = _source.CreateCommand(
            "update seats set customer = $1, bookings = bookings + 1 where seat = $2 returning bookings");
        book.Parameters.Add(new NpgsqlParameter<string> { TypedValue = customer });
        book.Parameters.Add(new NpgsqlParameter<string> { TypedValue = seat });
        while (true)
        {
            try
            {
                return (int)(await book.ExecuteScalarAsync())!;
            }
            catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.SerializationFailure)
            {
                // The application repeats a transaction that has lost against another one.
            }
        }
    }

    public async Task<List<(string Seat, int Bookings)>> FindAsync(string customer)
    {
        await using var find = _source.CreateCommand("select seat, bookings from seats where customer = $1");
        find.Parameters.Add(new NpgsqlParameter<string> { TypedValue = customer });
        await using var rows = await find.ExecuteReaderAsync();
        List<(string, int)> seats = [];
        while (await rows.ReadAsync())
        {
            seats.Add((rows.GetString(0), rows.GetInt32(1)));
        }
        return seats;
    }

    public ValueTask DisposeAsync() => _source.DisposeAsync();
}

/// <summary>A primary and one synchronous standby on loopback. Every transaction is serializable.</summary>
internal sealed class PostgresServers(string programs, string directory) : IAsyncDisposable
{
    public const int Port = 24910;

    private const string Settings = """

        listen_addresses = '127.0.0.1'
        unix_socket_directories = ''
        max_connections = 120
        shared_buffers = 512MB
        default_transaction_isolation = 'serializable'
        synchronous_standby_names = '*'
        log_min_messages = fatal

        """;

    private readonly Stack<string> _started = [];

    public async Task StartAsync()
    {
        Directory.CreateDirectory(directory);
        if (Environment.IsPrivilegedProcess)
        {
            await RunAsync(["chown", "nobody", directory]);
        }
        await RunProgramAsync("initdb", "-D", "primary", "-U", "bench", "-A", "trust", "--no-sync", "--no-locale");
        await File.AppendAllTextAsync(Path.Combine(directory, "primary", "postgresql.conf"), Settings);
        await StartAsync("primary", Port);
        await RunProgramAsync(
            "pg_basebackup", "-D", "standby", "-h", "127.0.0.1", "-p", $"{Port}", "-U", "bench", "-RN", "-cfast");
        await StartAsync("standby", Port + 1);
    }

    /// <summary>The children of both servers, on Linux.</summary>
    public IEnumerable<int> Processes() =>
        from server in _started
        let id = File.ReadLines(Path.Combine(directory, server, "postmaster.pid")).First()
        from child in File.ReadAllText($"/proc/{id}/task/{id}/children").Split(' ')
        where child.Length > 0
        select int.Parse(child, CultureInfo.InvariantCulture);

    public async ValueTask DisposeAsync()
    {
        while (_started.TryPop(out var server))
        {
            await RunProgramAsync("pg_ctl", "stop", "-D", server, "-m", "immediate");
        }
    }

    private async Task StartAsync(string server, int port)
    {
        await RunProgramAsync("pg_ctl", "start", "-D", server, "-o", $"-p {port}", "-l", $"{server}.log");
        _started.Push(server);
    }

    /// <summary>PostgreSQL does not run as root.</summary>
    private Task RunProgramAsync(string program, params string[] arguments) => RunAsync(
    [
        .. Environment.IsPrivilegedProcess
            ? ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
            : Array.Empty<string>(),
        Path.Combine(programs, program), .. arguments,
    ]);

    private async Task RunAsync(string[] words)
    {
        using var process = Process.Start(new ProcessStartInfo(words[0], words[1..])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
        })!;
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{string.Join(' ', words)} has failed");
        }
    }
}
