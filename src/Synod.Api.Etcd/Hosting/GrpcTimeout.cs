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
        if (text.Length is < 2 or > LengthMax)
        {
            return false;
        }
        long count = 0;
        foreach (var c in text[..^1])
        {
            if (!char.IsAsciiDigit(c))
            {
                return false;
            }
            count = count * 10 + (c - '0');
        }
        long? ticksPerUnit = text[^1] switch
        {
            'H' => TimeSpan.TicksPerHour,
            'M' => TimeSpan.TicksPerMinute,
            'S' => TimeSpan.TicksPerSecond,
            'm' => TimeSpan.TicksPerMillisecond,
            'u' => TimeSpan.TicksPerMicrosecond,
            'n' => 0,
            _ => null,
        };
        if (ticksPerUnit is null)
        {
            return false;
        }
        var span = ticksPerUnit == 0
            ? TimeSpan.FromTicks((count + 99) / 100)
            : TimeSpan.FromTicks(count * ticksPerUnit.Value);
        timeout = span > Longest ? Longest : span;
        return true;
    }
}
