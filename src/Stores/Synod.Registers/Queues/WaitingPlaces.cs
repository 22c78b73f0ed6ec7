using Synod.Paxos;

namespace Synod.Registers.Queues;

/// <summary>A caller that repeats a conditional change until it writes.</summary>
/// <param name="Id">A random number, or <see cref="IdOfNode"/>; 0 for any other caller.</param>
/// <param name="ReturnsWithin">How long it keeps its place after a refusal, beside the delays of the links.</param>
internal readonly record struct Contender(ulong Id, TimeSpan ReturnsWithin)
{
    /// <summary>For callers that take turns on their node, so that the node identifies them.</summary>
    public const ulong IdOfNode = ulong.MaxValue;
}

/// <summary>What a request does with a register.</summary>
internal enum Claim : byte
{
    /// <summary>It needs one moment without a transaction.</summary>
    Change,

    /// <summary>It takes the register for a transaction.</summary>
    Lock,

    /// <summary>It is the change of a <see cref="Contender"/>, which any other write spoils.</summary>
    Contender,
}

/// <summary>Names a place. The changes of one node share a place, and so do its locks.</summary>
internal readonly record struct Claimant(Claim Claim, NodeId Node, ulong Id = 0)
{
    public bool Is(Claimant other) =>
        Claim == other.Claim && Id == other.Id && (Node == other.Node || Id is not (0 or Contender.IdOfNode));
}

/// <summary>
/// The places of the requests that have left the queue of a key undone, and will return. A younger request may not
/// delay them. Otherwise the nearest node would always be first at a free register. The places only postpone changes,
/// so their loss is safe.
/// </summary>
/// <param name="repeatEvery">How often a node repeats its blocked requests.</param>
/// <param name="timeOfRequest">How long the links delay a request of a node.</param>
/// <param name="isSilent">Whether a node has stopped answering since an instant.</param>
internal sealed class WaitingPlaces(
    TimeSpan repeatEvery, Func<NodeId, TimeSpan> timeOfRequest, Func<NodeId, Instant, bool> isSilent)
{
    private const int RegistersMax = 4096;
    private const int PlacesMax = 64;

    /// <summary>A contender learns of its refusal, reads up to two registers, and sends its next change.</summary>
    private const int RequestsUntilReturn = 4;

    /// <summary>A place outlasts one lost repetition of its request.</summary>
    private const int RepetitionsUntilReturn = 2;

    /// <summary>The most time that a contender can ask for. One that has given up delays the others so long.</summary>
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromMilliseconds(500);

    private readonly record struct Place(Claimant Claimant, Instant Arrival, Instant SeenAt, Instant Until);

    /// <summary>By the hash of the key, oldest first.</summary>
    private readonly SortedDictionary<ulong, List<Place>> _places = [];

    /// <summary>Whether a request that would write must wait for an older one.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="hash">The register.</param>
    /// <param name="claimant">Its place; null for a lock that does not wait, and so has none.</param>
    /// <param name="arrival">When it has arrived at its node. Its place can be older.</param>
    /// <param name="isHeld">Whether the register is a held lock, which none of its contenders can take now.</param>
    public bool IsBehind(Instant now, ulong hash, Claimant? claimant, Instant arrival, bool isHeld)
    {
        if (_places.Count == 0 || !_places.TryGetValue(hash, out var places))
        {
            return false;
        }

        RemoveAbsent(now, hash, places, claimant);
        var delaysAll = claimant is null or { Claim: Claim.Lock };
        foreach (var place in places)
        {
            if (place.Arrival > arrival || claimant?.Is(place.Claimant) == true)
            {
                break;
            }

            if (place.Claimant.Claim == Claim.Contender ? !isHeld : delaysAll)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Gives a request a place, or prolongs it. The node repeats the request soon.</summary>
    public void KeepBlocked(Instant now, ulong hash, Claimant claimant, Instant arrival) =>
        Keep(now, hash, claimant, arrival, repeatEvery * RepetitionsUntilReturn);

    /// <summary>The same for a contender that could not write, and tries again by itself.</summary>
    public void KeepRefused(Instant now, ulong hash, Claimant claimant, Instant arrival, TimeSpan returnsWithin) =>
        Keep(now, hash, claimant, arrival, TimeSpan.FromTicks(Math.Clamp(returnsWithin.Ticks, 0, AbsenceMax.Ticks)));

    /// <summary>Removes the place of a request that has had its turn.</summary>
    /// <returns>The node of the first remaining place; null if there is none, or the request had no place.</returns>
    public NodeId? Leave(ulong hash, Claimant claimant)
    {
        if (_places.Count == 0 || !_places.TryGetValue(hash, out var places)
            || IndexOf(places, claimant) is not (>= 0 and var index))
        {
            return null;
        }

        places.RemoveAt(index);
        if (places.Count > 0)
        {
            return places[0].Claimant.Node;
        }

        _places.Remove(hash);
        return null;
    }

    private static int IndexOf(List<Place> places, Claimant claimant) =>
        places.FindIndex(place => place.Claimant.Is(claimant));

    private void Keep(Instant now, ulong hash, Claimant claimant, Instant arrival, TimeSpan time)
    {
        if (!_places.TryGetValue(hash, out var places))
        {
            if (_places.Count == RegistersMax)
            {
                _places.Clear(); // Most belong to requests that have ended. The others return with their age.
            }

            places = [];
            _places.Add(hash, places);
        }

        if (IndexOf(places, claimant) is >= 0 and var index)
        {
            // A contender can return too late, but a node's lapsed place belongs to an earlier request.
            var counts = claimant.Claim == Claim.Contender || now < places[index].Until;
            arrival = counts ? Instant.Min(arrival, places[index].Arrival) : arrival;
            places.RemoveAt(index);
        }

        var until = now + time + (timeOfRequest(claimant.Node) * RequestsUntilReturn);
        var younger = places.FindIndex(place => place.Arrival > arrival);
        places.Insert(younger < 0 ? places.Count : younger, new Place(claimant, arrival, now, until));
        if (places.Count > PlacesMax)
        {
            places.RemoveAt(PlacesMax);
        }
    }

    private void RemoveAbsent(Instant now, ulong hash, List<Place> places, Claimant? present)
    {
        places.RemoveAll(place => present?.Is(place.Claimant) != true
            && (place.Until <= now || isSilent(place.Claimant.Node, place.SeenAt)));
        if (places.Count == 0)
        {
            _places.Remove(hash);
        }
    }
}
