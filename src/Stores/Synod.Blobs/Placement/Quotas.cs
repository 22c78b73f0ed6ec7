namespace Synod.Blobs.Placement;

/// <summary>
/// Decides how many partitions each holder owns. The counts follow the weights, as far as the copies of each partition
/// can still lie on different members and in different zones.
/// </summary>
internal static class Quotas
{
    private const int Bisections = 100;
    private const double Rounding = 1e-9;

    /// <summary>A holder or a zone.</summary>
    /// <param name="AmountAt">Its partitions, if each unit of weight gets so many.</param>
    /// <param name="Held">The partitions that it owns now.</param>
    private sealed record Part(Func<double, double> AmountAt, int Held);

    /// <summary>The places of the holders in each zone.</summary>
    public static List<int[]> ZonesOf(IReadOnlyList<Holder> holders) =>
    [
        .. Enumerable.Range(0, holders.Count)
            .GroupBy(place => (holders[place].Zone, Alone: holders[place].Zone.Length == 0 ? place : -1))
            .Select(static zone => zone.ToArray()),
    ];

    /// <summary>With fewer zones than copies, each zone still gets one copy of every partition.</summary>
    public static int CopiesPerZoneMax(int copies, int zones) => Math.Max(1, copies - zones + 1);

    /// <param name="holders">At least as many as copies.</param>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="copies">The owners of each.</param>
    /// <param name="held">
    /// The present counts. They decide the rounding, so that a balanced table stays as it is.
    /// </param>
    public static int[] Of(IReadOnlyList<Holder> holders, int partitions, int copies, int[] held)
    {
        var zones = ZonesOf(holders);
        var zoneMax = (double)partitions * CopiesPerZoneMax(copies, zones.Count);
        var members = zones.ConvertAll(zone => Array.ConvertAll(
            zone, place => new Part(rate => Math.Min(partitions, rate * holders[place].Weight), held[place])));
        var totals = Split(partitions * copies, partitions, [.. members.Select(zone => new Part(
            rate => Math.Min(zoneMax, zone.Sum(each => each.AmountAt(rate))), zone.Sum(static each => each.Held)))]);
        var quotas = new int[holders.Count];
        for (var zone = 0; zone < zones.Count; zone++)
        {
            foreach (var (place, quota) in zones[zone].Zip(Split(totals[zone], partitions, members[zone])))
            {
                quotas[place] = quota;
            }
        }
        return quotas;
    }

    /// <summary>Finds the rate at which the parts have the total together, and rounds their amounts.</summary>
    private static int[] Split(int total, double rateMax, Part[] parts)
    {
        var (low, high) = (0.0, rateMax);
        for (var step = 0; step < Bisections; step++)
        {
            var rate = (low + high) / 2;
            (low, high) = parts.Sum(part => part.AmountAt(rate)) < total ? (rate, high) : (low, rate);
        }
        var amounts = Array.ConvertAll(parts, part => part.AmountAt(high));
        var counts = Array.ConvertAll(amounts, static amount => (int)(amount + Rounding));
        var roundedUp = Enumerable.Range(0, parts.Length).Where(i => amounts[i] - counts[i] > Rounding)
            .OrderByDescending(i => parts[i].Held > counts[i]).ThenByDescending(i => amounts[i] - counts[i])
            .Take(total - counts.Sum()).ToList();
        roundedUp.ForEach(i => counts[i]++);
        return counts;
    }
}
