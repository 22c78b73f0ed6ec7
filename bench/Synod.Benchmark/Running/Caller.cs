namespace Synod.Benchmark.Running;

/// <summary>The state of one caller of a row.</summary>
/// <param name="number">From 0.</param>
/// <param name="key">A name that no other caller or row uses.</param>
internal sealed class Caller(int number, string key)
{
    public int Number => number;

    public string Key => key;

    /// <summary>The operations that this caller has finished.</summary>
    public long Done { get; set; }

    /// <summary>A name that no other operation uses.</summary>
    public string NewKey => $"{key}-{Done}";

    /// <summary>How much the last operation adds to the rate, such as the keys of a page.</summary>
    public int Weight { get; set; } = 1;

    /// <summary>A number that one operation leaves to the next, such as a version.</summary>
    public long Version { get; set; }

    /// <summary>Anything else that it leaves, such as a cursor or a stream.</summary>
    public object? State { get; set; }
}
