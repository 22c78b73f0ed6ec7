namespace Synod.TypedState.Replication;

/// <summary>What a node of a <see cref="RowTree"/> knows about all rows below it.</summary>
/// <param name="Newest">Their highest stamp.</param>
/// <param name="Count">Their number.</param>
/// <param name="UpgradesMin">Their oldest format.</param>
/// <param name="UpgradesMax">Their newest format.</param>
internal readonly record struct RowTotals(ulong Newest, int Count, ushort UpgradesMin, ushort UpgradesMax)
{
    public static RowTotals None => new(0, 0, ushort.MaxValue, 0);

    public static RowTotals Of(Row? row) => row is null
        ? None
        : new(row.Stamp, 1, ushort.CreateSaturating(row.Upgrades), ushort.CreateSaturating(row.Upgrades));

    public static RowTotals operator +(RowTotals left, RowTotals right) => new(
        Math.Max(left.Newest, right.Newest), left.Count + right.Count,
        Math.Min(left.UpgradesMin, right.UpgradesMin), Math.Max(left.UpgradesMax, right.UpgradesMax));

    /// <summary>The totals after a change of one part. This saves a cache miss for each other part.</summary>
    /// <returns>Null if the old part may have had the only highest or lowest value.</returns>
    public RowTotals? Replacing(RowTotals before, RowTotals after) => before.Count == 0
        || ((before.Newest < Newest || after.Newest >= Newest) && UpgradesMin == UpgradesMax && before.Count < Count)
            ? (this with { Count = Count - before.Count }) + after
            : null;
}
