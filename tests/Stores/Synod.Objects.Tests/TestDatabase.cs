using System.Text;
using Synod.Contracts.Messages;
using Synod.Objects.RocksDb;
using Synod.Objects.Storage;
using Synod.Objects.Transactions;
using Synod.Paxos;

namespace Synod.Objects.Tests;

/// <summary>A database that gets its commands directly, and remembers its events.</summary>
internal sealed class TestDatabase : IObjectObserver, IDisposable
{
    private readonly string? _directory;
    private ulong _slot;
    private ulong _lastTransaction;

    /// <param name="onDisk">Whether RocksDB stores the entries.</param>
    public TestDatabase(bool onDisk = false)
    {
        _directory = onDisk ? Directory.CreateTempSubdirectory("synod-objects-").FullName : null;
        Open();
    }

    public ObjectDatabase Database { get; private set; } = null!;

    public List<string> Events { get; } = [];

    public Dictionary<TransactionKey, VoteResult> Votes { get; } = [];

    public List<CommittedTransaction> Commits { get; } = [];

    /// <summary>The clock for new transactions.</summary>
    public ulong Now { get; set; } = 1000;

    public TransactionKey Begin() => new(1, ++_lastTransaction);

    public bool Apply(byte[] command) =>
        Database.Apply(new Slot(++_slot), command, wantOutcome: true) is CommandDone { IsDone: true };

    public ulong Reserve(uint count) =>
        ((NewOids)Database.Apply(new Slot(++_slot), ObjectCommands.ReserveOids(count), wantOutcome: true)!).First;

    /// <summary>Votes; null while the vote waits.</summary>
    public VoteResult? Vote(TransactionKey key, Action<OperationWriter> operations, uint piece = 0)
    {
        var writer = new OperationWriter();
        operations(writer);
        Votes.Remove(key);
        Apply(ObjectCommands.Vote(key, piece, writer.Take(), TransactionInfo.None));
        return Votes.GetValueOrDefault(key);
    }

    public ulong Commit(TransactionKey key)
    {
        Assert.True(Apply(ObjectCommands.Commit(key, Now)));
        return Commits[^1].Tid;
    }

    /// <summary>Commits a transaction that stores an object.</summary>
    public ulong Store(ulong oid, ulong seen, string data)
    {
        var key = Begin();
        Assert.IsType<VoteGranted>(Vote(key, writer => writer.Store(oid, seen, Bytes(data))));
        return Commit(key);
    }

    /// <summary>The content of an object before a transaction.</summary>
    public string? Load(ulong oid, ulong before = ulong.MaxValue) =>
        Database.Tables.TryGetBefore(oid, before, out var revision, out _) && revision.Data is { } data
            ? Encoding.UTF8.GetString(data.Span) : null;

    /// <summary>The process ends and starts again.</summary>
    public void Restart()
    {
        Database.Dispose();
        Open();
    }

    /// <summary>Returns a database that was made from a snapshot of this one.</summary>
    public ObjectDatabase Copy()
    {
        var cursor = Database.OpenSnapshot();
        var builder = Database.BuildFromSnapshot(Database.FormatVersion)!;
        var slice = new ByteWriter();
        bool hasMore;
        do
        {
            slice.Clear();
            hasMore = cursor.WriteSlice(slice, 1000);
            var bytes = slice.Span.ToArray();
            Assert.Null(builder.Take(bytes));
            Array.Clear(bytes); // Nodes use the memory of a slice again.
        }
        while (hasMore);
        cursor.Close();
        return (ObjectDatabase)builder.Finish()!;
    }

    public void VoteEnded(TransactionKey key, VoteResult result) => Votes[key] = result;

    public void Committed(TransactionKey key, CommittedTransaction transaction) => Commits.Add(transaction);

    public void Ended(TransactionKey key) => Events.Add($"ended {key.Number}");

    public void Dispose()
    {
        Database.Dispose();
        if (_directory is not null)
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    public static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private void Open() => Database = new ObjectDatabase(
        _directory is null ? new MemoryMap() : RocksDbMap.Open(_directory, 8 << 20))
    { Observer = this };
}
