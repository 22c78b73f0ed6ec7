using System.Globalization;
using Synod.Paxos.Commit;
using Synod.Paxos.Fast;
using Synod.Paxos.Multi;

namespace Synod.Paxos.Codec;

/// <summary>
/// Passes fields to or from bytes. A writer stores each argument and returns it. A reader ignores the argument and
/// returns what is stored. So one function describes both directions, and both check the same rules.
/// </summary>
internal abstract class Fields
{
    // An element of five bytes takes over ten times as much memory, so the limit of a frame alone allows gigabytes.
    private const int ListLengthMax = 1 << 20;

    public abstract ulong Of(ulong number);

    public abstract Value Of(Value value);

    /// <summary>The kind of an item, and then its fields.</summary>
    public abstract object OneOf(Layout[] layouts, object? item);

    public long Of(long number) => unchecked((long)Of((ulong)number));

    public uint Of(uint number) => (uint)AtMost(uint.MaxValue, number, "32-bit number");

    public bool Of(bool flag) => AtMost(1, flag ? 1UL : 0, "flag") == 1;

    public NodeId Of(NodeId node) => new(Of(node.Number));

    public Slot Of(Slot slot) => new(Of(slot.Number));

    public Value? Of(Value? value) => Optional(value, Of);

    public Decree Of(Decree decree) => new(Named(decree.Kind), Of(decree.Value));

    public TransactionId Of(TransactionId id) => new(Of(id.Initiator), Of(id.Sequence));

    public InstanceId Of(InstanceId id) => new(Of(id.Transaction), Of(id.Participant));

    public Ballot Of(Ballot ballot)
    {
        var round = AtMost(Ballot.RoundMax, ballot.Round, "round");
        return round == 0 ? Ballot.None : new Ballot(round, Of(ballot.Node), Of(ballot.Incarnation));
    }

    public FastBallot Of(FastBallot ballot)
    {
        var (round, node, incarnation) = Of(new Ballot(ballot.Round, ballot.Node, ballot.Incarnation));
        return new FastBallot(round, node, incarnation);
    }

    public T Named<T>(T member)
        where T : struct, Enum
    {
        var number = AtMost(byte.MaxValue, Convert.ToUInt64(member, CultureInfo.InvariantCulture), typeof(T).Name);
        var named = (T)Enum.ToObject(typeof(T), number);
        return Enum.IsDefined(named) ? named : throw new FormatException($"{number} is no {typeof(T).Name}.");
    }

    public T? Optional<T>(T? item, Func<T, T> pass)
        where T : struct => Of(item.HasValue) ? pass(item.GetValueOrDefault()) : null;

    public T[] List<T>(IReadOnlyList<T>? items, Func<T, T> pass)
        where T : struct
    {
        items ??= [];
        var count = (int)AtMost(ListLengthMax, (ulong)items.Count, "list's length");
        // The count reserves no memory, because it can come from a faulty peer.
        List<T> passed = [];
        while (passed.Count < count)
        {
            passed.Add(pass(items.ElementAtOrDefault(passed.Count)));
        }
        return [.. passed];
    }

    private ulong AtMost(ulong limit, ulong number, string name)
    {
        var passed = Of(number);
        return passed <= limit ? passed : throw new FormatException($"A {name} is at most {limit}, not {passed}.");
    }
}
