using Synod.Contracts.Messages;
using Synod.TypedState.Replication;

namespace Synod.TypedState.RequestIds;

/// <summary>
/// How long request ids are remembered. A transaction carries these rules, because the members can have different
/// settings, and their replicas must agree.
/// </summary>
/// <param name="IdsMax">The ids that fit into the budget.</param>
/// <param name="TicksMin">The age at which an id may be forgotten, on the <see cref="IdClock"/>.</param>
/// <param name="AnswersBytesMax">The room for the answers.</param>
internal sealed record IdRules(uint IdsMax, uint TicksMin, uint AnswersBytesMax = RowStore.AnswersBytesMax)
{
    /// <summary>The highest budget that a member chooses itself.</summary>
    public const long DefaultBytesMax = 256 << 20;

    /// <summary>The highest budget that can be set.</summary>
    public const long BytesMax = 32L << 30;

    public static readonly TimeSpan RetentionMin = TimeSpan.FromMinutes(10);
    public static readonly TimeSpan RetentionMax = TimeSpan.FromDays(366);

    public static IdRules Default { get; } = Of(DefaultBytesMax, RetentionMin);

    /// <summary>The tick in which an id was committed does not count, because it may have been about to end.</summary>
    public static IdRules Of(long bytesMax, TimeSpan retention) => new(
        (uint)Math.Max(1, bytesMax / IdTable.BytesPerId), (uint)Math.Ceiling(retention / IdClock.Period) + 1);

    public static IdRules Read(ref ByteReader reader) => new(Math.Max(1, reader.U32()), reader.U32(), reader.U32());

    /// <summary>The rules that keep the promises and the limits of two members.</summary>
    public IdRules And(IdRules? other) => other is null
        ? this
        : this with { IdsMax = Math.Min(IdsMax, other.IdsMax), TicksMin = Math.Max(TicksMin, other.TicksMin) };

    /// <summary>Whether further ids fit, if necessary in the place of old ones.</summary>
    public bool HasRoom(Rows rows, int further) => further == 0 || (further <= IdsMax
        && (rows.Ids?.TickBefore(IdsMax - further) is not { } displaced || IsOld(displaced, IdClock.TickOf(rows))));

    /// <summary>The ids that may not be forgotten yet.</summary>
    public long YoungIdsIn(Rows rows) => rows.Ids?.CountSince(IdClock.TickOf(rows) - TicksMin + 1) ?? 0;

    public bool IsOld(int tick, int now) => now - tick >= TicksMin;

    public void Write(ByteWriter into)
    {
        into.U32(IdsMax);
        into.U32(TicksMin);
        into.U32(AnswersBytesMax);
    }
}
