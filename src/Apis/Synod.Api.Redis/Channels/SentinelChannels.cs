using System.Collections.Frozen;

namespace Synod.Api.Redis.Channels;

/// <summary>
/// The channels on which libraries listen to a sentinel. Each node serves them by itself, so they need no majority.
/// Every user may subscribe. The messages of clients are not delivered, because they could redirect other clients.
/// </summary>
internal static class SentinelChannels
{
    public static readonly ReadOnlyMemory<byte> SwitchMaster = "+switch-master"u8.ToArray();

    public static readonly ReadOnlyMemory<byte> Down = "+sdown"u8.ToArray();

    /// <summary>Lettuce and go-redis name several in one command, which must not be refused.</summary>
    public static readonly FrozenSet<string> All = FrozenSet.Create(
        StringComparer.Ordinal, "+switch-master", "+elected-leader", "+reset-master", "+slave", "+sdown", "-sdown",
        "-odown", "+sentinel", "+convert-to-slave", "+role-change", "fix-slave-config", "failover-end",
        "failover-end-for-timeout", "+slave-reconf-done", "+replica-reconf-done");

    /// <summary>Whether the node publishes on this channel. The other channels have no messages.</summary>
    public static bool HasEvents(ReadOnlySpan<byte> channel) =>
        channel.SequenceEqual(SwitchMaster.Span) || channel.SequenceEqual(Down.Span);
}
