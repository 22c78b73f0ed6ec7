using System.Buffers.Binary;
using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Embedding.Tests;

/// <summary>A state machine that adds numbers, and throws at a negative one as a state machine should not.</summary>
internal sealed class Counter : IStateMachine
{
    /// <summary>The outcome of a command that reaches this total cannot be encoded.</summary>
    public const long Unencodable = long.MaxValue;

    public long Total { get; private set; }

    public Slot DurableUpTo => Slot.Zero;

    public ulong EffectSum => (ulong)Total;

    public byte FormatVersion => 1;

    public static byte[] Add(long number)
    {
        var command = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(command, number);
        return command;
    }

    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
    {
        var number = command.IsEmpty ? 0 : BinaryPrimitives.ReadInt64LittleEndian(command);
        Total += number >= 0 ? number : throw new InvalidOperationException("a bug of the application");
        return wantOutcome ? new Sum(Total) : null;
    }

    public ISnapshotCursor OpenSnapshot() => new Cursor(Total);

    public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => new Builder();

    private sealed class Sum(long total) : Outcome
    {
        public override ReadOnlyMemory<byte> ToBytes() =>
            total == Unencodable ? throw new InvalidOperationException("a bug of the application") : Add(total);
    }

    private sealed class Cursor(long total) : ISnapshotCursor
    {
        public long Written { get; private set; }

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            Add(total).CopyTo(into.Take(8));
            Written = 1;
            return false;
        }

        public void Close()
        {
        }
    }

    private sealed class Builder : ISnapshotBuilder
    {
        private readonly Counter _counter = new();

        public long Taken { get; private set; }

        public string? Take(ReadOnlyMemory<byte> slice)
        {
            Taken++;
            _counter.Total = BinaryPrimitives.ReadInt64LittleEndian(slice.Span);
            return null;
        }

        public IStateMachine? Finish() => Taken == 1 ? _counter : null;
    }
}
