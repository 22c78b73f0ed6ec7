using System.Diagnostics;
using Synod.Benchmark.Clients;
using Synod.Benchmark.Servers;

namespace Synod.Benchmark.Running;

/// <summary>The callers of a row in this process.</summary>
internal sealed class Load<TClient> : ILoad
    where TClient : IClient<TClient>
{
    private readonly EventLoop _loop = new();
    private readonly List<TClient> _clients = [];
    private readonly Row<TClient> _row;
    private readonly Caller[] _callers;

    public Load(Row<TClient> row, Cluster cluster, IReadOnlyList<int> callers)
    {
        _row = row;
        var serial = cluster.NextRowNumber();
        _callers = [.. callers.Select(number => new Caller(number, $"r{serial}c{number}"))];
        try
        {
            _loop.Run(OpenAsync(cluster), row.PatienceSeconds);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public Round Run(double seconds)
    {
        var start = Stopwatch.GetTimestamp();
        var all = Task.WhenAll(_callers.Select(caller => RepeatAsync(caller, start, seconds)));
        _loop.Run(all, seconds + _row.PatienceSeconds);
        return new Round(all.Result.Sum(), Stopwatch.GetElapsedTime(start).TotalSeconds);
    }

    public void Dispose()
    {
        foreach (var client in _clients)
        {
            client.Dispose();
        }
        _loop.Dispose();
    }

    private async Task OpenAsync(Cluster cluster)
    {
        for (var number = 0; number < (_row.Connections ?? _row.Callers); number++)
        {
            _clients.Add(await TClient.ConnectAsync(new Target(cluster, number % cluster.Nodes, _loop)));
        }
        if (_row.Data is { } store && _callers[0].Number == 0 && !cluster.StoredData.Contains(store))
        {
            await store(_clients[0]);
            cluster.StoredData.Add(store);
        }
        if (_row.Begin is { } begin)
        {
            await Task.WhenAll(_callers.Select(caller => begin(ClientOf(caller), caller)));
        }
    }

    private async Task<long> RepeatAsync(Caller caller, long start, double seconds)
    {
        long operations = 0;
        do
        {
            await _row.Operation(ClientOf(caller), caller);
            caller.Done++;
            operations += caller.Weight;
        }
        while (Stopwatch.GetElapsedTime(start).TotalSeconds < seconds);
        return operations;
    }

    private TClient ClientOf(Caller caller)
    {
        var turn = _clients.Count > _row.Callers ? caller.Done : 0;
        return _clients[(int)((caller.Number + turn) % _clients.Count)];
    }
}
