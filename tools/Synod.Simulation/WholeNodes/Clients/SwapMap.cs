using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Simulation.WholeNodes.Clients;

/// <summary>
/// The one change that all stores offer: set a key if it has the expected value. An absent key has 0.
/// </summary>
internal readonly record struct Swap(byte Key, ulong Expected, ulong Value)
{
    public static Swap Read(ReadOnlySpan<byte> bytes)
    {
        var reader = ByteReader.Over(bytes);
        return new Swap(reader.U8(), reader.U64(), reader.U64());
    }

    public byte[] ToBytes() => [Key, .. BitConverter.GetBytes(Expected), .. BitConverter.GetBytes(Value)];
}

/// <summary>The value of a key after a request, and the fencing token if the request has written it.</summary>
internal sealed class Answer(ulong value, ulong token = 0) : Outcome
{
    public ulong Value => value;

    public ulong Token => token;

    public static ulong ValueIn(ReadOnlyMemory<byte>? payload) =>
        payload is { } bytes ? BitConverter.ToUInt64(bytes.Span) : 0;

    public override ReadOnlyMemory<byte> ToBytes() =>
        (byte[])[.. BitConverter.GetBytes(value), .. BitConverter.GetBytes(token)];
}

/// <summary>Swaps a register, or sets it. The token of a swap is its version.</summary>
internal sealed class SwapFunction : IChangeFunction
{
    /// <summary>No swap has this key.</summary>
    private const byte SetMark = byte.MaxValue;

    /// <summary>The change that writes nothing, and whose outcome is the payload.</summary>
    public static byte[] Exists { get; } = [SetMark];

    /// <summary>The change that sets a register. A time to live of zero stands for none.</summary>
    public static byte[] Set(ReadOnlySpan<byte> payload, TimeSpan timeToLive) =>
        [SetMark, .. BitConverter.GetBytes(timeToLive.Ticks), .. payload];

    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        if (change is [SetMark])
        {
            return new ChangeResult { Outcome = current.Payload.GetValueOrDefault().ToArray() };
        }
        if (change[0] == SetMark)
        {
            var timeToLive = new TimeSpan(BitConverter.ToInt64(change[1..]));
            return new ChangeResult
            {
                Writes = true,
                Payload = change[(1 + sizeof(long))..].ToArray(),
                Expiry = timeToLive == TimeSpan.Zero ? ExpiryChange.Clear : ExpiryChange.Set,
                TimeToLive = timeToLive,
            };
        }
        var (swap, found) = (Swap.Read(change), Answer.ValueIn(current.Payload));
        return found != swap.Expected ? new ChangeResult { Outcome = new Answer(found).ToBytes() } : new ChangeResult
        {
            Writes = true,
            Payload = BitConverter.GetBytes(swap.Value),
            Outcome = new Answer(swap.Value, current.NextVersion).ToBytes(),
        };
    }

    public bool ReadsTimeToLive(ReadOnlySpan<byte> change) => false;
}

/// <summary>The state machine of the further group. The token of a swap is its slot.</summary>
internal sealed class SwapMap : IStateMachine, ISnapshotCursor, ISnapshotBuilder
{
    private readonly NodeMachine _machine;

    public SwapMap(NodeMachine machine)
    {
        _machine = machine;
        RequireSpace();
    }

    public ulong[] Values { get; private init; } = new ulong[NodeClients.Keys];

    public Slot DurableUpTo => Slot.Zero;

    public ulong EffectSum => Values.Aggregate(0UL, static (sum, value) => SplitMix64.Mix(sum ^ value));

    public byte FormatVersion => 1;

    public long Written => 1;

    public long Taken { get; private set; }

    public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
    {
        RequireSpace();
        var swap = Swap.Read(command);
        if (Values[swap.Key] != swap.Expected)
        {
            return new Answer(Values[swap.Key]);
        }
        return new Answer(Values[swap.Key] = swap.Value, slot.Number);
    }

    public ISnapshotCursor OpenSnapshot() => new SwapMap(_machine) { Values = [.. Values] };

    public ISnapshotBuilder BuildFromSnapshot(byte formatVersion) => new SwapMap(_machine);

    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        Array.ForEach(Values, into.U64);
        return false;
    }

    public void Close()
    {
    }

    public string? Take(ReadOnlyMemory<byte> slice)
    {
        var reader = new ByteReader(slice);
        for (var key = 0; key < Values.Length; key++)
        {
            Values[key] = reader.U64();
        }
        Taken++;
        return reader.IsBad ? "the slice is too short" : null;
    }

    public IStateMachine? Finish() => Taken == 1 ? this : null;

    private void RequireSpace()
    {
        if (_machine.StateLacksSpace)
        {
            throw new StateStorageException("the state has no space", isTemporary: true);
        }
    }
}
