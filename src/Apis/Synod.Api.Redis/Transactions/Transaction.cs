using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>The commands between MULTI and EXEC on one connection, and the keys that WATCH has named.</summary>
internal sealed class Transaction
{
    /// <summary>The maximum number of commands in a transaction.</summary>
    public const int CommandsMax = 16_384;

    /// <summary>The maximum size of all commands in a transaction. They can form one change of a register.</summary>
    public const int BytesMax = 1024 * 1024;

    /// <summary>The start of the error of EXEC after a failed WATCH. The error of WATCH follows.</summary>
    public const string WatchFailed = TransactionChange.Aborted + "WATCH has failed with ";

    /// <summary>The maximum number of watched keys.</summary>
    public const int WatchedMax = 1024;

    /// <summary>The maximum size of all watched keys.</summary>
    public const int WatchedBytesMax = 256 * 1024;

    private readonly List<Command> _queued = [];
    private readonly Dictionary<ReadOnlyMemory<byte>, (WatchRequest Request, WatchedState State)> _watches =
        new(KeyComparer.Instance);

    /// <summary>Whether MULTI was called.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>The error for EXEC if a command or a WATCH was refused; otherwise null.</summary>
    public string? Fault { get; private set; }

    /// <summary>The number of queued commands, or -1 without a transaction.</summary>
    public int QueuedCount => IsOpen ? _queued.Count : -1;

    /// <summary>The size of the queued commands.</summary>
    public int QueuedBytes { get; private set; }

    /// <summary>The number of watched keys.</summary>
    public int WatchedCount => _watches.Count;

    /// <summary>The size of the watched keys.</summary>
    public int WatchedBytes { get; private set; }

    /// <summary>The queued commands.</summary>
    public IReadOnlyList<Command> Queued => _queued;

    public static CommandSpec SpecOf(Command queued) => CommandTable.Find(queued.Arguments[0])!;

    /// <summary>Begins a transaction.</summary>
    public void Open() => IsOpen = true;

    /// <summary>Adds a command.</summary>
    public void Add(Command command)
    {
        _queued.Add(command);
        QueuedBytes += command.Bytes.Length;
    }

    public bool IsWatched(ReadOnlyMemory<byte> register) => _watches.ContainsKey(register);

    /// <summary>Watches a register that is not watched yet.</summary>
    public void Watch(WatchRequest watch, WatchedState state)
    {
        _watches.Add(watch.Key, (watch, state));
        WatchedBytes += watch.Key.Length;
    }

    /// <summary>The watched registers, with their states when WATCH was called.</summary>
    public RegisterList ListWatched()
    {
        var list = new RegisterList();
        foreach (var (register, (_, state)) in _watches)
        {
            list.Add(register, state);
        }
        return list;
    }

    /// <summary>
    /// Makes EXEC fail if the refused command belongs to the transaction. Libraries ignore the answer to WATCH, and would
    /// otherwise commit without its check.
    /// </summary>
    /// <param name="name">The name of the command in lower case.</param>
    /// <param name="error">Its error.</param>
    public void Refused(string name, string error) => Fault ??=
        IsOpen ? "EXECABORT Transaction discarded because of previous errors."
        : name == "watch" ? WatchFailed + error
        : null;

    /// <summary>Ends the transaction and forgets the watched keys.</summary>
    public void Discard()
    {
        _queued.Clear();
        foreach (var (request, _) in _watches.Values)
        {
            request.Release();
        }
        _watches.Clear();
        (QueuedBytes, WatchedBytes, Fault, IsOpen) = (0, 0, null, false);
    }
}
