using System.Globalization;

namespace Synod.Benchmark.Servers;

/// <summary>What the servers and their client have used. A figure that cannot be measured is NaN.</summary>
internal readonly record struct Usage(
    double ServerMicroseconds, double ClientMicroseconds, double Syncs, double DiskBytes, double NetworkBytes)
{
    // USER_HZ is 100 on every architecture of Linux.
    private const double MicrosecondsPerTick = 10_000;

    // The places of user time, system time, and both of the ended children, after the name in /proc/PID/stat.
    private static readonly Range TimeFields = 11..15;

    public static Usage operator +(Usage left, Usage right) => Combine(left, right, static (a, b) => a + b);

    public static Usage operator -(Usage left, Usage right) => Combine(left, right, static (a, b) => a - b);

    public static Usage operator /(Usage usage, long count) => Combine(usage, usage, (a, _) => a / count);

    /// <summary>The processor time of a process and of the commands that it has run.</summary>
    public static double MicrosecondsOf(int process)
    {
        var text = File.ReadAllText($"/proc/{process}/stat");
        return text[(text.LastIndexOf(')') + 2)..].Split(' ')[TimeFields].Sum(Number) * MicrosecondsPerTick;
    }

    public static double DiskBytesOf(int process) => Number(
        File.ReadLines($"/proc/{process}/io").Select(static line => line.Split(": "))
            .First(static fields => fields[0] == "write_bytes")[1]);

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    private static Usage Combine(Usage left, Usage right, Func<double, double, double> combine) => new(
        combine(left.ServerMicroseconds, right.ServerMicroseconds),
        combine(left.ClientMicroseconds, right.ClientMicroseconds),
        combine(left.Syncs, right.Syncs),
        combine(left.DiskBytes, right.DiskBytes),
        combine(left.NetworkBytes, right.NetworkBytes));
}
