using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>What follows from an input of the <see cref="IdentityExchange"/>.</summary>
internal enum ExchangeVerdict
{
    /// <summary>The input is taken, or has no meaning.</summary>
    Nothing,

    /// <summary>The peer needs this founder's list.</summary>
    Answer,

    /// <summary>The peer's directory is not the stored one.</summary>
    ReplacedDirectory,

    /// <summary>The peer has shown two directories before the list was stored.</summary>
    ChangedDirectory,

    /// <summary>The peer was restored from another snapshot.</summary>
    OtherBeginning,

    /// <summary>The peer has stored another list.</summary>
    OtherList,

    /// <summary>The cluster has another directory for this member, so the node must stop.</summary>
    Disowned,
}

/// <summary>
/// Decides when a founder may vote: after every founder has stored the same list of identities, and has said so. It is
/// pure, and founders are known by their places. See
/// docs/internals/algorithms/founding-and-directories-that-went-back-in-time.md.
/// </summary>
/// <param name="count">The number of founders.</param>
/// <param name="self">The place of this founder.</param>
/// <param name="own">The identity of its directory.</param>
/// <param name="beginning">The state with which it begins.</param>
internal sealed class IdentityExchange(int count, int self, DataIdentity own, StateBeginning beginning)
{
    private readonly DataIdentity[] _seen =
        [.. Enumerable.Range(0, count).Select(place => place == self ? own : DataIdentity.None)];

    private MemberSet _beganAlike = MemberSet.Empty.With(self);

    /// <summary>The founders that are known to have stored <see cref="Held"/>, once there is such a list.</summary>
    private MemberSet _confirmed = MemberSet.Empty.With(self);

    /// <summary>The voting founders whose last list had another identity for this one.</summary>
    private MemberSet _denied;

    /// <summary>The durable list; empty before it is stored.</summary>
    public IReadOnlyList<DataIdentity> Held { get; private set; } = [];

    /// <summary>Whether this founder may vote. That is durable too.</summary>
    public bool IsActive { get; private set; }

    /// <summary>What to store next; null while the founder waits for others, or votes.</summary>
    public (IReadOnlyList<DataIdentity> Identities, bool IsActive)? ToStore =>
        IsActive || Missing.Any() ? null : Held.Count > 0 ? (Held, true) : ([.. _seen], false);

    /// <summary>The founders that have yet to show their identity and first state, or to confirm the list.</summary>
    public IEnumerable<int> Missing => Enumerable.Range(0, count).Where(place => Held.Count > 0
        ? !_confirmed.Contains(place)
        : _seen[place] == DataIdentity.None || !_beganAlike.Contains(place));

    /// <summary>Takes what the directory has, at the start and after each save.</summary>
    public void Stored(IReadOnlyList<DataIdentity> identities, bool isActive)
    {
        Held = identities;
        IsActive = isActive;
    }

    /// <summary>A peer has connected, and shown its identity.</summary>
    public ExchangeVerdict Meet(int place, DataIdentity identity)
    {
        // Until the identities are stored, a member that began with another state can be restored again. It then has a
        // new identity.
        var known = Held.Count > 0 ? Held[place] : _beganAlike.Contains(place) ? _seen[place] : DataIdentity.None;
        if (known == DataIdentity.None || known == identity)
        {
            _seen[place] = identity;
            return ExchangeVerdict.Nothing;
        }
        if (IsActive)
        {
            // The link stays open, because an empty directory can ask for a new incarnation.
            return ExchangeVerdict.Answer;
        }
        return Held.Count > 0 ? ExchangeVerdict.ReplacedDirectory : ExchangeVerdict.ChangedDirectory;
    }

    /// <summary>Takes a peer's packet. Its list is empty, or has all founders.</summary>
    public ExchangeVerdict Hear(int place, in BootstrapPacket packet)
    {
        if (packet.IsActive && packet.Identities.Count > 0 && packet.Identities[self] != own)
        {
            _denied = _denied.With(place);
            if (!IsActive)
            {
                // All voting founders have the same list, so one is proof. An empty directory can still be admitted.
                return beginning.Slot == Slot.Zero ? ExchangeVerdict.Nothing : ExchangeVerdict.Disowned;
            }
            // A founder that votes believes only a majority, because a single peer may come from an old copy.
            if (_denied.Count > count / 2)
            {
                return ExchangeVerdict.Disowned;
            }
        }
        else
        {
            _denied = Without(_denied, place);
        }
        if (!IsActive && !packet.IsActive && packet.Beginning != beginning)
        {
            _seen[place] = DataIdentity.None;
            _beganAlike = Without(_beganAlike, place);
            return ExchangeVerdict.OtherBeginning;
        }
        _beganAlike = _beganAlike.With(place);
        return Compare(place, packet);
    }

    /// <summary>Writes what a crash would lose, for the explorer. A stored list replaces what was seen.</summary>
    public void Write(StateWriter writer)
    {
        writer.Write(_confirmed);
        writer.Write(_denied);
        if (Held.Count > 0)
        {
            return;
        }
        writer.Write(_beganAlike);
        foreach (var identity in _seen)
        {
            writer.WriteNumber((ulong)(identity.Bits >> 64));
            writer.WriteNumber((ulong)identity.Bits);
        }
    }

    /// <summary>Loads what <see cref="Write"/> wrote, after <see cref="Stored"/>.</summary>
    public void Read(ref StateReader reader)
    {
        _confirmed = reader.ReadMemberSet();
        _denied = reader.ReadMemberSet();
        if (Held.Count > 0)
        {
            return;
        }
        _beganAlike = reader.ReadMemberSet();
        for (var place = 0; place < count; place++)
        {
            _seen[place] = new DataIdentity(new UInt128(reader.ReadNumber(), reader.ReadNumber()));
        }
    }

    private static MemberSet Without(MemberSet set, int place) => MemberSet.Empty.With(place).ComplementIn(set);

    private ExchangeVerdict Compare(int place, in BootstrapPacket packet)
    {
        if (Held.Count == 0 || packet.Identities.Count == 0)
        {
            return ExchangeVerdict.Nothing; // The peer sends its list again.
        }
        if (!packet.Identities.SequenceEqual(Held))
        {
            return ExchangeVerdict.OtherList;
        }
        // A founder that votes has had every confirmation. Otherwise this one could not vote while a third one is down.
        _confirmed = packet.IsActive ? MemberSet.First(count) : _confirmed.With(place);

        // A waiting founder sends its list at every heartbeat. If both sides answered, they would never stop.
        return IsActive && !packet.IsActive ? ExchangeVerdict.Answer : ExchangeVerdict.Nothing;
    }
}
