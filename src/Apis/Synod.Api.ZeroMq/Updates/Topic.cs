using System.Globalization;
using Synod.KeyValue;

namespace Synod.Api.ZeroMq.Updates;

/// <summary>What a client subscribes to: <c>REVISION PREFIX</c> or <c>REVISION@ORIGIN PREFIX</c>.</summary>
/// <param name="Revision">The revision that the client has; 0 for the current one.</param>
/// <param name="Origin">The history to which that revision belongs; 0 if the client does not say.</param>
/// <param name="Prefix">The prefix of the keys.</param>
internal readonly record struct Topic(long Revision, long Origin, ReadOnlyMemory<byte> Prefix)
{
    /// <summary>
    /// A number that changes when the cluster is wiped, restored or recovered; 0 before its founding.
    /// </summary>
    public static long OriginOf(KeyValueNode node) => (long)((node.Node.Membership.List?.Origin ?? 0) >> 1);

    /// <summary>Returns null if the bytes are no topic.</summary>
    public static Topic? Read(ReadOnlyMemory<byte> topic)
    {
        var space = topic.Span.IndexOf((byte)' ');
        var head = topic.Span[..Math.Max(0, space)];
        var at = head.IndexOf((byte)'@');
        return NumberOf(at < 0 ? head : head[..at]) is { } revision and < long.MaxValue
            && (at < 0 ? 0 : NumberOf(head[(at + 1)..])) is { } origin
            ? new Topic(revision, origin, topic[(space + 1)..])
            : null;
    }

    private static long? NumberOf(ReadOnlySpan<byte> text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
