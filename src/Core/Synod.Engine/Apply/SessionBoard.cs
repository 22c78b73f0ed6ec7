using Synod.Engine.Log;
using Synod.Engine.Membership;

namespace Synod.Engine.Apply;

/// <summary>
/// State that the apply actor and the core actor share without messages. Each field is written by one actor only.
/// </summary>
internal sealed class SessionBoard(NodeOptions options)
{
    private volatile MemberAnnouncement[] _announcements = [];

    private ulong _session;
    private ulong _nonce;
    private ulong _answeredBelow = 1;
    private ulong _appliedUpTo;
    private ulong _stalledAt;
    private long _appliedBytes;
    private long _readsEnded;
    private long _linkProgressTicks;

    /// <summary>See <see cref="LinkDelays.Progress"/>; written by the core.</summary>
    public TimeSpan LinkProgress
    {
        get => TimeSpan.FromTicks(Volatile.Read(ref _linkProgressTicks));
        set => Volatile.Write(ref _linkProgressTicks, value.Ticks);
    }

    /// <summary>The id of this node's open session, or 0.</summary>
    public ulong Session
    {
        get => Volatile.Read(ref _session);
        set => Volatile.Write(ref _session, value);
    }

    /// <summary>The nonce of the session that the core wants; written by the core.</summary>
    public ulong Nonce
    {
        get => Volatile.Read(ref _nonce);
        set => Volatile.Write(ref _nonce, value);
    }

    /// <summary>Every command below this number is answered.</summary>
    public ulong AnsweredBelow
    {
        get => Volatile.Read(ref _answeredBelow);
        set => Volatile.Write(ref _answeredBelow, value);
    }

    /// <summary>The members as clients see them.</summary>
    public IReadOnlyList<Member> MembersOf(MemberList? list) =>
    [
        .. from m in list?.Members ?? options.Members.Select(founder => founder.ToEntry(options.ClusterId))
           where m.Role != MemberRole.Leaving
           let announced = Array.Find(_announcements, announcement => announcement.Node == m.Id)
           let clientUrls = m.Id == options.Self ? options.ClientUrls : announced?.ClientUrls ?? []
           select new Member(m.Id, m.PublicId, m.Name, [m.PeerUrl], clientUrls)
           {
               IsLearner = !m.IsVoter,
               Level = announced?.Level ?? MemberAnnouncement.OwnLevel,
               ProductVersion = announced?.ProductVersion ?? "",
           },
    ];

    /// <summary>
    /// Updates the members after a session was opened, because its node may have announced new addresses.
    /// </summary>
    public void SessionsChanged(SessionTable sessions) => _announcements =
    [
        .. sessions.Nodes.Select(node => MemberAnnouncement.Read(node, sessions.AnnouncementOf(node)))
            .OfType<MemberAnnouncement>(),
    ];

    /// <summary>The last slot applied.</summary>
    public ulong AppliedUpTo
    {
        get => Volatile.Read(ref _appliedUpTo);
        set => Volatile.Write(ref _appliedUpTo, value);
    }

    /// <summary>The slot whose command waits for a damaged value, or 0.</summary>
    public ulong StalledAt
    {
        get => Volatile.Read(ref _stalledAt);
        set => Volatile.Write(ref _stalledAt, value);
    }

    /// <summary>The number of linearizable reads that have ended at the apply actor.</summary>
    public long ReadsEnded
    {
        get => Volatile.Read(ref _readsEnded);
        set => Volatile.Write(ref _readsEnded, value);
    }

    /// <summary>The bytes of all decrees that the apply actor has applied since the start.</summary>
    public long AppliedBytes
    {
        get => Volatile.Read(ref _appliedBytes);
        set => Volatile.Write(ref _appliedBytes, value);
    }
}
