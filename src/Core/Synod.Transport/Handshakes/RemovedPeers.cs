using System.Collections.Concurrent;
using Synod.Paxos;

namespace Synod.Transport.Handshakes;

/// <summary>
/// The members that this node has just removed. Such a member calls until it has learned of its removal, which is no
/// error of the settings. Any thread may call it.
/// </summary>
internal sealed class RemovedPeers(TimeProvider clock)
{
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    /// <summary>The timestamps of the removals. After an addition, each is younger than the grace.</summary>
    private readonly ConcurrentDictionary<NodeId, long> _removedAt = [];

    public void Add(NodeId peer)
    {
        foreach (var old in _removedAt.Where(removal => !Contains(removal.Key)))
        {
            _removedAt.TryRemove(old);
        }
        _removedAt[peer] = clock.GetTimestamp();
    }

    public bool Contains(NodeId peer) => _removedAt.TryGetValue(peer, out var at) && clock.GetElapsedTime(at) < Grace;
}
