using System.Globalization;

namespace Synod.Api.Etcd.Hosting;

/// <summary>The <c>grpc-timeout</c> header: at most eight digits and a unit.</summary>
internal static class GrpcTimeout
{
    /// <summary>The name of the header.</summary>
    public const string Header = "grpc-timeout";

    /// <summary>The most characters of a valid value.</summary>
    public const int LengthMax = 9;

    /// <summary>A longer timeout is reduced to this one, because timers do not support much longer ones.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(20);

    /// <summary>The status of a call whose time is over.</summary>
    public static GrpcStatus Exceeded => new(GrpcCode.DeadlineExceeded, "context deadline exceeded");

    /// <summary>The status of a call whose header is malformed.</summary>
    public static GrpcStatus Malformed => new(GrpcCode.Internal, "grpc: malformed grpc-timeout");

    /// <summary>Reads the value of the header.</summary>
    /// <returns>False if it is malformed.</returns>
    public static bool TryParse(ReadOnlySpan<char> text, out TimeSpan timeout)
    {
        timeout = default;
        if (text.Length is < 2 or > LengthMax
            || !long.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
        {
            return false;
        }
        var ticks = text[^1] switch
        {
            'H' => count * TimeSpan.TicksPerHour,
            'M' => count * TimeSpan.TicksPerMinute,
            'S' => count * TimeSpan.TicksPerSecond,
            'm' => count * TimeSpan.TicksPerMillisecond,
            'u' => count * TimeSpan.TicksPerMicrosecond,
            'n' => (count + TimeSpan.NanosecondsPerTick - 1) / TimeSpan.NanosecondsPerTick,
            _ => -1,
        };
        timeout = TimeSpan.FromTicks(Math.Clamp(ticks, 0, Longest.Ticks));
        return ticks >= 0;
    }
}
