using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Storage.Durable;

/// <summary>One copy of the map. It has a directory and a thread of its own.</summary>
internal sealed class Member : IDisposable
{
    private readonly Map _map = new();
    private readonly ReplicatedLog _log;
    private readonly RecordFile _store;
    private readonly DriverThread _thread;

    public Member(NodeId self, IWaitingTransport transport)
    {
        // page: map-loop
        _store = new RecordFile($"map-{self}.synod");
        var options = new DriverOptions { Report = line => Console.Error.WriteLine($"{self}: {line}") };
        _log = new ReplicatedLog(_store, transport, _map, options);
        _thread = new DriverThread(_log, transport.WaitForFrame);
        // end of page
    }

    public static void FormatAll(Configuration cluster)
    {
        // Otherwise a member that has lost its store would get a new one, and vote without its promises.
        if (cluster.Members.Any(HasRecords))
        {
            throw new InvalidOperationException("The cluster exists. For a new one, delete all of map-n*.synod.");
        }
        foreach (var self in cluster.Members)
        {
            // page: map-format
            using var store = new RecordFile($"map-{self}.synod");
            Driver.Format(store, name: "map", self, cluster);
            // end of page
        }
    }

    // page: map-requests
    public Task<Outcome> RunAsync(string line)
    {
        var outcome = new TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (line.Split(' ') is ["get", var key])
        {
            _log.Read(() => Value.FromText(_map.Get(key)), outcome.SetResult);
        }
        else
        {
            _log.Propose(Value.FromText(line), outcome.SetResult);
        }
        return outcome.Task;
    }
    // end of page

    public void Dispose()
    {
        _thread.Dispose();
        _store.Dispose();
    }

    private static bool HasRecords(NodeId member)
    {
        using var store = new RecordFile($"map-{member}.synod");
        return store.Load().Count > 0;
    }
}
