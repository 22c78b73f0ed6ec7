namespace Synod.ZooKeeper;

/// <summary>The last, least, mean and largest of some measurements. All are 0 before the first one.</summary>
internal sealed class Tally
{
    private long _sum;

    public long Count { get; private set; }

    public long Last { get; private set; }

    public long Min { get; private set; }

    public long Max { get; private set; }

    public double Mean => Count == 0 ? 0 : (double)_sum / Count;

    public void Add(long value, int times = 1)
    {
        (Last, Min, Max) = (value, Count == 0 ? value : Math.Min(Min, value), Math.Max(Max, value));
        (Count, _sum) = (Count + times, _sum + (value * times));
    }
}
