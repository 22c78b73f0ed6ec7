using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Registers;

/// <summary>
/// All proposals and their votes, as an observer sees them who misses nothing. The properties use it. Proposals that no
/// property needs any more are removed.
/// </summary>
internal sealed class RegisterHistory(QuorumSystem quorums)
{
    // Ascending by ballot.
    private readonly List<Proposal> _proposals = [];

    private readonly record struct Proposal(Ballot Ballot, Value Value, MemberSet Voters);

    /// <summary>Whether no ballot has two values.</summary>
    public bool HasOneValuePerBallot
    {
        get
        {
            for (var i = 1; i < _proposals.Count; i++)
            {
                if (_proposals[i - 1].Ballot == _proposals[i].Ballot)
                {
                    return false;
                }
            }
            return true;
        }
    }

    /// <summary>
    /// Whether each chosen value was computed from the previous one. Then it begins with all letters of the previous
    /// value. After a deletion it can also start again, but no earlier change may appear again.
    /// </summary>
    public bool IsOneChain
    {
        get
        {
            Value? previous = null;
            foreach (var proposal in _proposals)
            {
                if (!IsChosen(proposal))
                {
                    continue;
                }
                if (previous is { } value && !proposal.Value.Span.StartsWith(value.Span)
                    && !(IsDeleted(value) && proposal.Value.Span.IndexOfAny(value.Span) < 0))
                {
                    return false;
                }
                previous = proposal.Value;
            }
            return true;
        }
    }

    /// <summary>The ballot of the latest chosen value, or <see cref="Ballot.None"/>.</summary>
    public Ballot Latest
    {
        get
        {
            for (var i = _proposals.Count - 1; i >= 0; i--)
            {
                if (IsChosen(_proposals[i]))
                {
                    return _proposals[i].Ballot;
                }
            }
            return Ballot.None;
        }
    }

    /// <summary>The latest chosen value, or null.</summary>
    public Value? LatestValue =>
        _proposals.FindLastIndex(each => IsChosen(each)) is >= 0 and var at ? _proposals[at].Value : default(Value?);

    /// <summary>Whether a value is a tombstone: the last change was a deletion.</summary>
    public static bool IsDeleted(Value value) => char.IsUpper((char)value.Span[^1]);

    public void Clear() => _proposals.Clear();

    public void Propose(in Accept accept) => FindOrAdd(accept);

    public void Vote(in Accept accept, int place)
    {
        var at = FindOrAdd(accept);
        _proposals[at] = _proposals[at] with { Voters = _proposals[at].Voters.With(place) };
    }

    /// <summary>Whether the value of a ballot is chosen.</summary>
    public bool IsChosenAt(Ballot ballot) => _proposals.Exists(each => each.Ballot == ballot && IsChosen(each));

    /// <summary>Whether a read may return a value.</summary>
    /// <param name="from">The ballot of the latest value that was chosen when the read began.</param>
    /// <param name="ballot">The ballot of the returned value.</param>
    /// <param name="value">The returned value; null if the register is empty.</param>
    public bool MayBeRead(Ballot from, Ballot ballot, Value? value) => value is { } some
        ? ballot >= from && _proposals.Exists(each => each.Ballot == ballot && each.Value == some && IsChosen(each))
        : from.IsNone || _proposals.Exists(each => each.Ballot >= from && IsDeleted(each.Value) && IsChosen(each));

    /// <summary>
    /// Removes proposals that can never be chosen, and chosen ones that have a later one.
    /// </summary>
    /// <param name="promised">The promise of each acceptor.</param>
    /// <param name="isAwaited">Whether a process can still learn that the value of a ballot is chosen.</param>
    public void DropDead(ReadOnlySpan<Ballot> promised, Predicate<Ballot> isAwaited)
    {
        if (!HasOneValuePerBallot || !IsOneChain)
        {
            return; // The properties must see this.
        }
        var hasOpen = false;
        var latest = Latest;
        for (var i = _proposals.Count - 1; i >= 0; i--)
        {
            var (ballot, _, voters) = _proposals[i];
            if (IsChosen(_proposals[i]))
            {
                _proposals[i] = _proposals[i] with { Voters = MemberSet.First(quorums.Voters) };
                continue;
            }
            for (var place = 0; place < promised.Length; place++)
            {
                voters = promised[place] <= ballot ? voters.With(place) : voters;
            }
            if (quorums.IsPhase2Quorum(voters))
            {
                hasOpen |= ballot < latest;
            }
            else
            {
                _proposals.RemoveAt(i);
            }
        }
        if (!hasOpen)
        {
            _proposals.RemoveAll(each => each.Ballot < latest && !isAwaited(each.Ballot));
        }
    }

    public void Write(StateWriter writer)
    {
        writer.WriteByte((byte)_proposals.Count);
        foreach (var (ballot, value, voters) in _proposals)
        {
            writer.Write(ballot);
            writer.Write(value);
            writer.Write(voters);
        }
    }

    public void Read(ref StateReader reader)
    {
        _proposals.Clear();
        for (var i = reader.ReadByte(); i > 0; i--)
        {
            _proposals.Add(new Proposal(reader.ReadBallot(), reader.ReadValue(), reader.ReadMemberSet()));
        }
    }

    private bool IsChosen(in Proposal proposal) => quorums.IsPhase2Quorum(proposal.Voters);

    private int FindOrAdd(in Accept accept)
    {
        var at = _proposals.Count;
        while (at > 0 && _proposals[at - 1].Ballot >= accept.Ballot)
        {
            at--;
            if (_proposals[at].Ballot == accept.Ballot && _proposals[at].Value == accept.Value)
            {
                return at;
            }
        }
        _proposals.Insert(at, new Proposal(accept.Ballot, accept.Value, MemberSet.Empty));
        return at;
    }
}
