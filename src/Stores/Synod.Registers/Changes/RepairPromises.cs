using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Registers.Changes;

/// <summary>The promises of a <see cref="RepairRound"/>. They show which voters hold its value already.</summary>
internal sealed class RepairPromises(Configuration configuration)
{
    /// <summary>The last promise of each voter. It counts only for an Accept with its ballot.</summary>
    private Reply[]? _promises;

    /// <summary>The peers that have got the first Prepare.</summary>
    public MemberSet Asked { get; set; }

    /// <summary>The voters that have promised in this round.</summary>
    public MemberSet Promisers { get; private set; }

    public void BeginRound() => Promisers = MemberSet.Empty;

    public void Add(in Reply promise)
    {
        var place = configuration.PlaceOf(promise.From);
        _promises ??= new Reply[configuration.Voters.Count];
        _promises[place] = promise;
        Promisers = Promisers.With(place);
    }

    /// <summary>Whether a voter that has promised lacks the value.</summary>
    public bool IsLacked(in Accept accept)
    {
        foreach (var promise in _promises ?? [])
        {
            if (promise.Ballot == accept.Ballot && promise.AcceptedValue != accept.Value)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>The ballot under which a voter holds the value; none if it lacks that value.</summary>
    /// <param name="place">The place of the voter.</param>
    /// <param name="accept">Has the value.</param>
    /// <param name="probable">The guess for a voter that has not promised; none if all voters get the value.</param>
    public Ballot KnownBallotAt(int place, in Accept accept, Ballot probable)
    {
        if (probable.IsNone || _promises?[place] is not { } promise || promise.Ballot != accept.Ballot)
        {
            return probable;
        }
        return promise.AcceptedValue == accept.Value ? promise.AcceptedBallot : Ballot.None;
    }

    /// <summary>Releases the memory of the values.</summary>
    public void Clear() => _promises = null;
}
