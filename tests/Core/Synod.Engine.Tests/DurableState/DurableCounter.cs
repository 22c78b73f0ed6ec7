using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Tests;

/// <summary>What a <see cref="DurableCounter"/> has on disk.</summary>
internal sealed class CounterFile
{
    public Slot Slot { get; set; }

    public ulong Total { get; set; }
}

/// <summary>Counts commands, and stores the count with each command.</summary>
internal sealed class DurableCounter(CounterFile file) : IStateMachine, IDisposable
{
    /// <summary>The slots of the commands that this object has applied.</summary>
    public List<Slot> Applied { get; } = [];

    public bool IsDisposed { get; private set; }

    public int CursorsClosed { get; private set; }

    /// <summary>The state that was built last from a snapshot.</summary>
    public DurableCounter? Built { get; private set; }

    public Slot DurableUpTo => file.Slot;

    public ulong EffectSum => file.Total;

    public byte FormatVersion => 1;

    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
    {
        Applied.Add(slot);
        (file.Slot, file.Total) = (slot, file.Total + 1);
        return wantOutcome ? new Counted() : null;
    }

    public ISnapshotCursor OpenSnapshot() => new Cursor(this, file.Slot, file.Total);

    public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion)
    {
        var built = new CounterFile();
        Built = new DurableCounter(built);
        return new Builder(Built, built);
    }

    public void Dispose()
    {
        Assert.False(IsDisposed);
        IsDisposed = true;
    }

    private sealed class Counted : Outcome;

    private sealed class Cursor(DurableCounter counter, Slot slot, ulong total) : ISnapshotCursor
    {
        public long Written => 1;

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            into.Slot(slot);
            into.U64(total);
            return false;
        }

        public void Close() => counter.CursorsClosed++;
    }

    private sealed class Builder(DurableCounter counter, CounterFile built) : ISnapshotBuilder, IDisposable
    {
        public long Taken { get; private set; }

        public string? Take(ReadOnlyMemory<byte> slice)
        {
            var reader = new ByteReader(slice);
            (built.Slot, built.Total) = (reader.Slot(), reader.U64());
            Taken++;
            return null;
        }

        public IStateMachine? Finish() => counter;

        public void Dispose() => counter.Dispose();
    }
}
