using Synod.Paxos.Essential;

namespace Synod.Paxos.Fast;

/// <summary>The durable state of a coordinator: the highest ballot that it has ever used.</summary>
/// <param name="Ballot">At least as high as every ballot that this coordinator has ever sent.</param>
public readonly record struct FastBallotMark(FastBallot Ballot) : IRecord<FastBallotMark>
{
    /// <inheritdoc/>
    public bool Covers(in FastBallotMark other) => Ballot >= other.Ballot;
}

/// <summary>
/// The coordinator of Fast Paxos (Lamport 2006, §3.2). In a fast ballot, clients send their values directly to the
/// acceptors after phase 1. When values of several clients collide, the coordinator begins a classic ballot and counts
/// the votes to find out which value may be chosen.
/// </summary>
public sealed class FastCoordinator
{
    private readonly NodeId _self;
    private readonly uint _incarnation;
    private readonly NodeId[] _voters;
    private readonly FastQuorums _quorums;
    private readonly FastPromise?[] _promises;
    private FastBallot _mark;
    private Value? _proposed;
    private bool _acceptSent;

    /// <summary>Starts a coordinator, for the first time or after a crash.</summary>
    /// <param name="self">Its number.</param>
    /// <param name="incarnation">The incarnation of its storage.</param>
    /// <param name="voters">The acceptors; distinct.</param>
    /// <param name="quorums">The quorum sizes.</param>
    /// <param name="durable">The mark on its disk.</param>
    public FastCoordinator(
        NodeId self, uint incarnation, IReadOnlyList<NodeId> voters, FastQuorums quorums, FastBallotMark durable)
    {
        Check.That(voters.Count == quorums.Voters);
        _self = self;
        _incarnation = incarnation;
        _voters = [.. voters];
        _quorums = quorums;
        _promises = new FastPromise?[voters.Count];
        _mark = durable.Ballot;
    }

    /// <summary>The current ballot; none after a start until the first Prepare.</summary>
    public FastBallot Ballot { get; private set; }

    /// <summary>Begins phase 1 of a higher ballot, fast or classic.</summary>
    public AfterWrite<FastBallotMark, FastPrepare> Prepare(bool fast)
    {
        _mark = _mark.NextFor(_self, _incarnation, fast);
        Ballot = _mark;
        Array.Clear(_promises);
        _acceptSent = false;
        return new(new FastBallotMark(_mark), new FastPrepare(_mark));
    }

    /// <summary>
    /// Takes a client's value, for a classic ballot in which any value is allowed. Only the first value counts.
    /// </summary>
    public FastAccept? Step(in FastProposal proposal)
    {
        _proposed ??= proposal.Value;
        return AcceptOnce();
    }

    /// <summary>
    /// Counts a promise. When they form a classic quorum, this returns phase 2a (Lamport 2006, §3.1): the value that
    /// may be chosen, or any value in a fast ballot. Null if the quorum is not complete or phase 2a was already
    /// returned.
    /// </summary>
    /// <exception cref="InvariantViolatedException">The promise reports a vote under this ballot or a higher
    /// one.</exception>
    public FastAccept? Step(in FastPromise promise)
    {
        var place = Array.IndexOf(_voters, promise.From);
        if (_acceptSent || Ballot.IsNone || promise.Ballot != Ballot || place < 0 || _promises[place].HasValue)
        {
            return null;
        }
        Check.That(promise.VotedBallot < Ballot);
        Check.That(promise.VotedBallot.IsNone == !promise.VotedValue.HasValue);
        _promises[place] = promise;
        return AcceptOnce();
    }

    private FastAccept? AcceptOnce()
    {
        if (_acceptSent || Ballot.IsNone || _promises.Count(promise => promise.HasValue) < _quorums.ClassicSize)
        {
            return null;
        }
        var value = Pick();
        if (value is null && !Ballot.IsFast)
        {
            return null;
        }
        _acceptSent = true;
        return new FastAccept(Ballot, value);
    }

    /// <summary>
    /// The rule of §3.2 (figure 2), for the highest ballot k with a vote. If k is classic, the rule picks its only
    /// value. If k is fast, it picks the value that a fast quorum may have voted for, assuming that all acceptors
    /// without an answer did. At most one value qualifies. If there is none, nothing can be chosen yet, and any value
    /// is allowed.
    /// </summary>
    private Value? Pick()
    {
        var heard = _promises.Where(promise => promise.HasValue).Select(promise => promise!.Value).ToList();
        var highest = heard.Max(promise => promise.VotedBallot);
        if (highest.IsNone)
        {
            return Ballot.IsFast ? null : _proposed;
        }
        var tallies = heard.Where(promise => promise.VotedBallot == highest)
            .GroupBy(promise => promise.VotedValue!.Value, (value, votes) => (Value: value, Votes: votes.Count()))
            .ToList();
        if (!highest.IsFast)
        {
            // A classic ballot has one value.
            Check.That(tallies.Count == 1);
            return tallies[0].Value;
        }
        var silent = _quorums.Voters - heard.Count;
        var possible = tallies.Where(tally => tally.Votes + silent >= _quorums.FastSize).ToList();
        // The quorum requirement excludes this: with two values that may be chosen, neither would be a safe choice.
        Check.That(possible.Count <= 1);
        return possible.Count == 1 ? possible[0].Value : MostVoted(tallies);
    }

    /// <summary>
    /// After a collision any value is allowed; this takes the one with the most votes. A tie goes to the lowest bytes,
    /// so that every coordinator picks the same value.
    /// </summary>
    private static Value MostVoted(List<(Value Value, int Votes)> tallies)
    {
        var best = tallies[0];
        foreach (var tally in tallies)
        {
            if (tally.Votes > best.Votes
                || (tally.Votes == best.Votes && tally.Value.Span.SequenceCompareTo(best.Value.Span) < 0))
            {
                best = tally;
            }
        }
        return best.Value;
    }

    /// <summary>Writes the state as canonical bytes: equal states give equal bytes.</summary>
    public void Write(StateWriter writer)
    {
        _mark.Write(writer);
        writer.Write(!Ballot.IsNone);
        writer.Write(_acceptSent);
        writer.Write(_proposed);
        foreach (var promise in _promises)
        {
            writer.Write(promise.HasValue);
            promise?.VotedBallot.Write(writer);
            if (promise is { VotedValue: { } value })
            {
                writer.Write(value);
            }
        }
    }

    /// <summary>Replaces the state by one that <see cref="Write"/> wrote.</summary>
    public void Read(ref StateReader reader)
    {
        _mark = FastBallot.Read(ref reader);
        Ballot = reader.ReadBool() ? _mark : FastBallot.None;
        _acceptSent = reader.ReadBool();
        _proposed = reader.ReadOptionalValue();
        for (var place = 0; place < _promises.Length; place++)
        {
            _promises[place] = null;
            if (reader.ReadBool())
            {
                var voted = FastBallot.Read(ref reader);
                Value? value = voted.IsNone ? null : reader.ReadValue();
                _promises[place] = new FastPromise(_voters[place], Ballot, voted, value);
            }
        }
    }
}
