using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Engine.Log;

/// <summary>
/// The sessions of clients, which answer a client's retry without running the command again (Ongaro 2014, "Consensus:
/// Bridging Theory and Practice", §6.3). Part of the replicated state: deterministic, and the same on every replica.
/// </summary>
/// <remarks>The limits are constants, because replicas with different limits would run different commands.</remarks>
internal sealed class ClientSessionTable
{
    /// <summary>The most open sessions.</summary>
    public const int SessionsMax = 1024;

    /// <summary>
    /// When the table is full, a new session replaces one that was not used for at least this number of slots.
    /// </summary>
    public const int IdleSlotsMin = SessionsMax;

    /// <summary>How many of its last commands a session remembers.</summary>
    public const int OutcomesMax = 64;

    /// <summary>The most bytes of all outcomes that a session keeps. A longer outcome is not kept.</summary>
    public const int OutcomeBytesMax = 8 << 10;

    private readonly SortedList<ulong, ClientSession> _sessions = [];

    /// <summary>The number of open sessions.</summary>
    public int Count => _sessions.Count;

    /// <summary>Each session with the slot of its last command.</summary>
    internal IEnumerable<(ulong Id, ulong UsedAt)> Uses =>
        _sessions.Select(static each => (each.Key, each.Value.UsedAt));

    /// <summary>Opens a session.</summary>
    /// <param name="id">
    /// A random number that the node has chosen. A counter would repeat ids after a snapshot was restored. A client of
    /// the old cluster could then get the outcomes of another client.
    /// </param>
    /// <param name="slot">The slot of the command.</param>
    /// <returns>False if the table is full and every session was used recently, or if the id is in use.</returns>
    internal bool TryOpen(ulong id, Slot slot)
    {
        if (_sessions.ContainsKey(id))
        {
            return false;
        }
        if (_sessions.Count >= SessionsMax)
        {
            var (oldest, leastRecentlyUsed) = _sessions.MinBy(static pair => pair.Value.UsedAt);
            // Only a snapshot of a faulty peer can contain a session that was used after this slot.
            if (slot.Number < leastRecentlyUsed.UsedAt + IdleSlotsMin)
            {
                return false;
            }
            _sessions.Remove(oldest);
        }
        _sessions.Add(id, new ClientSession(slot.Number));
        return true;
    }

    internal void Close(ulong id) => _sessions.Remove(id);

    internal ClientSession? Find(ulong id) => _sessions.GetValueOrDefault(id);

    internal void Write(ByteWriter into)
    {
        into.U32((uint)_sessions.Count);
        foreach (var (id, session) in _sessions)
        {
            into.U64(id);
            session.Write(into);
        }
    }

    /// <summary>Reads what <see cref="Write"/> wrote into an empty table; false if the bytes make no sense.</summary>
    internal bool TryRead(ref ByteReader reader)
    {
        var count = reader.U32();
        for (var i = 0u; i < count && !reader.IsBad; i++)
        {
            var id = reader.U64();
            if (_sessions.Count == SessionsMax || ClientSession.Read(ref reader) is not { } session
                || !_sessions.TryAdd(id, session))
            {
                return false;
            }
        }
        return !reader.IsBad;
    }
}
