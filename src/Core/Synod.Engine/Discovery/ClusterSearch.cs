using Synod.Contracts;
using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Discovery;

/// <summary>What an instance without a cluster does after a round of greetings.</summary>
internal abstract record SearchStep;

/// <summary>It greets again.</summary>
/// <param name="Reason">What it waits for, in one line for the operator.</param>
internal sealed record KeepSearching(string Reason) : SearchStep;

/// <summary>It asks a member to add it.</summary>
/// <param name="PeerUrl">The address of that member.</param>
internal sealed record AskToJoin(string PeerUrl) : SearchStep;

/// <summary>It starts as a member.</summary>
/// <param name="List">A chosen list that names it.</param>
/// <param name="Own">Its entry.</param>
internal sealed record StartAsMember(MemberList List, MemberEntry Own) : SearchStep;

/// <summary>It founds a cluster.</summary>
/// <param name="Greeting">Its greeting from now on, with the founders.</param>
internal sealed record StartAsFounder(Greeting Greeting) : SearchStep;

/// <summary>
/// Decides whether an instance without a cluster joins one, founds one, or waits. It founds only if every address
/// answers, none has data, and all have found the same instances. It is not thread-safe. See docs/decisions/0042.
/// </summary>
/// <param name="self">This instance.</param>
/// <param name="founders">The number of instances that a founding needs; 0 if this instance must not found.</param>
/// <param name="memory">
/// An address that has answered counts for this time, although the source does not list it.
/// </param>
internal sealed class ClusterSearch(Instance self, int founders, TimeSpan memory)
{
    private const int AddressesMax = 4 * Configuration.MembersMax;

    private const string RecoveryAdvice =
        "Start a majority of its voters. If their disks are lost, build a new cluster "
        + "from a survivor (synod recover --from-node DIR) or from a backup (synod restore FILE)";

    private readonly SortedList<string, Instant> _heard = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _mentioned = new(StringComparer.Ordinal);
    private bool _hasSeenData;

    /// <summary>
    /// The identity of a directory that has begun a founding and never voted. Other founders may have completed it.
    /// </summary>
    public DataIdentity UnfinishedFounder { get; init; }

    /// <summary>What this instance tells the others now.</summary>
    public Greeting Greeting { get; private set; } = new(self, InstanceStage.Empty) { Others = [self] };

    /// <summary>Another instance has called. A load balancer may hide it from this one.</summary>
    public void Hear(Instant now, Greeting greeting)
    {
        _hasSeenData |= greeting.Stage == InstanceStage.Member;
        if (greeting.From != self && (_heard.Count < AddressesMax || _heard.ContainsKey(greeting.From.PeerUrl)))
        {
            _heard[greeting.From.PeerUrl] = now;
        }
        _mentioned.UnionWith(
            greeting.Others.Select(static other => other.PeerUrl).Take(AddressesMax - _mentioned.Count));
    }

    /// <summary>The addresses to greet in the next round.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="listed">What the source of addresses has returned.</param>
    public IReadOnlyList<string> Addresses(Instant now, IEnumerable<string> listed)
    {
        foreach (var (address, _) in _heard.Where(heard => now - heard.Value > memory).ToList())
        {
            _heard.Remove(address);
        }
        List<string> all = [.. listed.Concat(_heard.Keys).Union(_mentioned).Take(AddressesMax)];
        _mentioned.Clear();
        return all;
    }

    /// <summary>Takes the answers of a round.</summary>
    /// <param name="now">The present time.</param>
    /// <param name="listed">What the source of addresses has returned.</param>
    /// <param name="answers">The greetings, by the address that was asked.</param>
    /// <param name="problemOf">Why an address has not answered.</param>
    public SearchStep Take(
        Instant now, IReadOnlyList<string> listed, IReadOnlyDictionary<string, Greeting> answers,
        Func<string, string> problemOf)
    {
        List<Greeting> others =
        [
            .. answers.Values.Where(answer => answer.From.Identity != self.Identity)
                .DistinctBy(static answer => answer.From.Identity).OrderBy(static answer => answer.From.Identity.Bits),
        ];
        // A caller that was not asked in this round counts as silent.
        var silent = listed.Concat(_heard.Keys).FirstOrDefault(address => !answers.ContainsKey(address));
        others.ForEach(answer => Hear(now, answer));
        Greeting = Greeting with
        {
            ExpectsCluster = founders == 0 || _hasSeenData,
            Others = [.. others.Select(static answer => answer.From).Append(self)
                .OrderBy(static instance => instance.Identity.Bits).Take(Configuration.MembersMax)],
        };
        return Join(others.FindAll(static answer => answer.Stage == InstanceStage.Member))
            ?? Follow(others.FindAll(static answer => answer.Stage == InstanceStage.Founding))
            ?? (Greeting.ExpectsCluster ? new KeepSearching(
                    "no member of the cluster answers, and this instance must not found a new one"
                    + (silent is null ? $". {RecoveryAdvice}" : $"; {silent}: {problemOf(silent)}"))
                : others.Find(static other => other.ExpectsCluster) is { } expecting ? new KeepSearching(
                    $"{expecting.From.PeerUrl} has known a cluster, or only joins one")
                : listed.Count == 0 ? new KeepSearching("the discovery lists no address")
                : silent is not null ? new KeepSearching($"{silent} may have data, but: {problemOf(silent)}")
                : Found(others));
    }

    private SearchStep? Join(List<Greeting> members)
    {
        foreach (var list in members.Select(static member => member.List!)
            .OrderByDescending(static list => list.Number))
        {
            if (list.Members.FirstOrDefault(member => member.Identity == self.Identity) is { } own)
            {
                return new StartAsMember(list, own);
            }
        }
        var led = members.Where(static member => member.HasLeader).DistinctBy(static m => m.List!.Origin).ToList();
        return members.Count == 0 ? null : led switch
        {
            [] when members[0].List is { Number: 1 } first
                && first.Members.FirstOrDefault(member => member.Identity == UnfinishedFounder) is { } founder =>
                new StartAsMember(first, founder),
            [] => new KeepSearching(
                $"{members[0].From.PeerUrl} has the data of a cluster without a leader. {RecoveryAdvice}"),
            [var member] => new AskToJoin(member.From.PeerUrl),
            _ => new KeepSearching($"{led[0].From.PeerUrl} and {led[1].From.PeerUrl} belong to different clusters"),
        };
    }

    private SearchStep? Follow(List<Greeting> founding) => founding.Count == 0 ? null
        : founding.Find(answer => answer.Others.Contains(self)) is { } chosen && !Greeting.ExpectsCluster
            ? new StartAsFounder(new Greeting(self, InstanceStage.Founding) { Others = chosen.Others })
            : new KeepSearching($"{founding[0].From.PeerUrl} is founding the cluster");

    private SearchStep Found(List<Greeting> others)
    {
        var all = Greeting.Others;
        return all.Count < founders ? new KeepSearching($"a new cluster needs {founders} instances; {all.Count} found")
            : others.Find(other => !other.Others.SequenceEqual(all)) is { } differing
                ? new KeepSearching($"{differing.From.PeerUrl} has not found the same instances yet")
            : all.Take(founders).Contains(self)
                ? new StartAsFounder(new Greeting(self, InstanceStage.Founding) { Others = [.. all.Take(founders)] })
                : new KeepSearching("other instances found the cluster");
    }
}
