namespace Synod.Benchmark.Running;

/// <summary>A row whose callers are connected to a cluster.</summary>
internal interface ILoad : IDisposable
{
    /// <summary>Begins operations for this time, and waits for their ends. Each caller finishes at least one.</summary>
    Round Run(double seconds);
}

internal readonly record struct Round(long Operations, double Seconds)
{
    public double Rate => Operations / Seconds;
}
