using Synod.Contracts;
using Synod.Paxos;

namespace Synod.ZooKeeper.Sessions;

/// <summary>The replicated part of a session.</summary>
/// <param name="Id">The zxid that has opened it, unless it was imported.</param>
/// <param name="Password">Empty if the session cannot be resumed.</param>
/// <param name="Timeout">In milliseconds.</param>
/// <param name="Attachment">The zxid of its last handshake. Only that connection can write.</param>
internal sealed record Session(long Id, byte[] Password, int Timeout, long Attachment)
{
    /// <summary>The timeout grows by this part, because the clocks of the members run at different rates.</summary>
    private const int DriftDivisor = 100;

    /// <summary>The silence after which it expires.</summary>
    public TimeSpan Life => TimeSpan.FromMilliseconds((long)Timeout + (Timeout / DriftDivisor)) + SessionKeeper.Grace;

    /// <summary>The number of the last command of the attachment. Only the next number is applied.</summary>
    public long Sequence { get; init; }

    /// <summary>Whether half of its time has passed without a renewal. It gets at most the rest.</summary>
    public bool IsSilent { get; init; }

    public ulong Sum
    {
        get
        {
            ulong sum = Crc32C.Of(Password);
            foreach (var number in (ReadOnlySpan<long>)[Id, Timeout, Attachment, Sequence, IsSilent ? 1 : 0])
            {
                sum = SplitMix64.Mix(sum + (ulong)number);
            }
            return sum;
        }
    }
}

internal sealed class SessionTable
{
    public const int SessionsMax = 1 << 18;

    /// <summary>The session, and its entries here and at the leader.</summary>
    private const int BytesEach = 256;

    private readonly SortedDictionary<long, Session> _sessions = [];

    public int Count => _sessions.Count;

    public long Bytes => (long)Count * BytesEach;

    public ulong Sum { get; private set; }

    public IEnumerable<Session> All => _sessions.Values;

    public Session? Find(long id) => _sessions.GetValueOrDefault(id);

    public void Put(Session session)
    {
        Sum += session.Sum - (Find(session.Id)?.Sum ?? 0);
        _sessions[session.Id] = session;
    }

    public void Remove(Session session)
    {
        Sum -= session.Sum;
        _sessions.Remove(session.Id);
    }
}
