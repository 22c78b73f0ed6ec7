using System.Buffers.Binary;
using Synod.Contracts.Messages;
using Synod.TypedState.Replication;

namespace Synod.TypedState.RequestIds;

/// <summary>The part of a <see cref="Transaction"/> that concerns request ids. It exists since format 9.</summary>
internal sealed class IdChanges(IdRules rules)
{
    public IdRules Rules => rules;

    /// <summary>The new ids. The state must lack them, and must have room for them.</summary>
    public List<RememberedId> Added { get; } = [];

    /// <summary>Further ids that the state must lack.</summary>
    public List<Digest> Absent { get; } = [];

    public static IdChanges Read(ref ByteReader reader)
    {
        var read = new IdChanges(IdRules.Read(ref reader));
        for (var count = reader.U32(); count > 0 && !reader.IsBad; count--)
        {
            read.Added.Add(RememberedId.Read(ref reader));
        }
        for (var count = reader.U32(); count > 0 && !reader.IsBad; count--)
        {
            read.Absent.Add(Digest.Read(ref reader));
        }
        return read;
    }

    /// <summary>The id of an answer from before format 9. Its age is unknown, so it counts from this tick.</summary>
    public static RememberedId IdOfAnswer(string id, Row answer, int tick) => new(
        Digest.Of(id), BinaryPrimitives.TryReadUInt32LittleEndian(answer.Json, out var checksum) ? checksum : 0,
        IsRefused: false, tick);

    public bool HoldsIn(Rows rows) => rules.HasRoom(rows, Added.Count) && (rows.Ids is not { } known
        || (Added.TrueForAll(each => known.Find(each.Id) is null) && Absent.TrueForAll(id => known.Find(id) is null)));

    /// <summary>Adds the ids, and forgets old ones as far as the budget needs it.</summary>
    public void ApplyTo(IdTable ids, int tick)
    {
        foreach (var id in Added)
        {
            while (ids.Count >= rules.IdsMax && rules.IsOld(ids.TickBefore(ids.Count - 1)!.Value, tick))
            {
                ids.ForgetOldest();
            }
            ids.Add(id with { Tick = tick });
        }
    }

    public void Write(ByteWriter into)
    {
        rules.Write(into);
        into.U32((uint)Added.Count);
        Added.ForEach(id => id.Write(into));
        into.U32((uint)Absent.Count);
        Absent.ForEach(id => id.Write(into));
    }
}
