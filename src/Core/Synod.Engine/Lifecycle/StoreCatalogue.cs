using Synod.Engine.Membership;
using Synod.Paxos;

namespace Synod.Engine.Lifecycle;

/// <summary>What a connected member has said about its stores.</summary>
/// <param name="Member">The member.</param>
/// <param name="Stores">The stores that it holds; null if it has not said it.</param>
internal sealed record StoreReport(NodeId Member, IReadOnlyList<StoreStatus>? Stores)
{
    public StoreStatus? Find(StoreName store) => Stores?.FirstOrDefault(status => status.Store == store);
}

/// <summary>
/// The stores of a cluster beside its keys: each one that a connected member holds. It is immutable. A store with
/// acknowledged data is on a majority of the voters. So the reports of any majority name it.
/// </summary>
internal sealed class StoreCatalogue
{
    private readonly IReadOnlyList<StoreReport> _reports;
    private readonly StoreName[] _proposed;

    internal StoreCatalogue(IReadOnlyList<StoreReport> reports)
    {
        _reports = reports;
        var held = reports.SelectMany(static report => report.Stores ?? [])
            .Where(static status => status is not { IsRemoved: true, Condition: StoreCondition.Absent }).ToList();
        // A member with a wrong setting names another store under the number of one that runs. Otherwise that single
        // member would make all others unready.
        var running = held
            .Where(static status => status.Condition is StoreCondition.Ready or StoreCondition.Unavailable)
            .ToLookup(static status => status.Store.Number, static status => status.Store);
        Stores = Listed(held.Where(static status => !status.AwaitsFounding).Select(static status => status.Store));
        _proposed = Listed(held.Select(static status => status.Store).Except(Stores));
        NeedsLogin = held.Exists(static status => status.NeedsLogin);

        StoreName[] Listed(IEnumerable<StoreName> stores) =>
        [
            .. stores.Where(store => !running.Contains(store.Number) || running[store.Number].Contains(store))
                .Distinct().OrderBy(static store => store.Number),
        ];
    }

    /// <summary>The stores that can have data, in order of their numbers.</summary>
    public IReadOnlyList<StoreName> Stores { get; }

    /// <summary>
    /// Whether this node or a connected member demands a login. A node that has not applied that change learns of it
    /// from the members that it needs for a quorum.
    /// </summary>
    public bool NeedsLogin { get; }

    internal static StoreCatalogue Empty { get; } = new([]);

    /// <summary>
    /// The stores that a member wants to found, once all voters are there to do it. They have no data, so a node that
    /// lacks them is ready.
    /// </summary>
    /// <param name="list">The list of group 0, or null.</param>
    public IReadOnlyList<StoreName> ToFound(MemberList? list) =>
        list?.Voters.Voters.All(voter => _reports.Any(report => report.Member == voter)) == true ? _proposed : [];

    /// <summary>
    /// Whether a store may still need the previous voters. Each store counts by itself, because the voters can run
    /// different ones.
    /// </summary>
    /// <param name="list">The list of group 0.</param>
    /// <param name="except">A store that does not count, or null.</param>
    internal bool NeedsPreviousVoters(MemberList list, StoreName? except = null)
    {
        if (list.PreviousVoters is null)
        {
            return false;
        }
        var (voters, number) = (list.Voters, list.Voters.Number);
        var known = ReportsOf(voters);
        return known.Count <= voters.Voters.Count / 2
            || Stores.Any(store => !store.HasLog && store != except
                && !known.Any(report => report.Find(store)?.WrittenUnder >= number));
    }

    /// <summary>
    /// Whether a store without a log has begun, or would have its quorums. No connected voter may lack its code.
    /// </summary>
    internal bool CanBegin(StoreName store, MemberList list)
    {
        var voters = _reports.Where(report => list.Voters.IsVoter(report.Member)).ToList();
        return Stores.Contains(store) || (voters.TrueForAll(report => report.Find(store) is not null)
            && (voters.Count == list.Voters.Voters.Count
                || (AreMajorityOf(list.Voters) && AreMajorityOf(list.PreviousVoters ?? list.Voters))));

        bool AreMajorityOf(Configuration all) =>
            voters.Count(report => all.IsVoter(report.Member)) > all.Voters.Count / 2;
    }

    /// <summary>Whether a majority of the voters reports that a store can have data.</summary>
    internal bool HasBegun(StoreName store, MemberList list) => ReportsOf(list.Voters)
        .Count(report => report.Find(store) is { AwaitsFounding: false }) > list.Voters.Voters.Count / 2;

    /// <summary>Whether a connected member has a store that its program has not removed.</summary>
    internal bool IsInUse(StoreName store) =>
        _reports.Any(report => report.Find(store) is { IsRemoved: false });

    /// <summary>Whether every member says that its program has removed a store. One that is down may need it.</summary>
    internal bool IsRemovedByAll(StoreName store, MemberList list) => list.Members.All(
        member => _reports.Any(report => report.Member == member.Id && report.Find(store) is { IsRemoved: true }));

    /// <summary>Whether it names every store. Under the first list, a member without stores is silent.</summary>
    internal bool IsComplete(MemberList list) =>
        list.Number == 1 || ReportsOf(list.Voters).Count > list.Voters.Voters.Count / 2;

    /// <summary>Whether a member is not known to run every store. With a vote it would count as a copy.</summary>
    internal bool IsLackedBy(NodeId member) => !AllOf(member, static condition => condition != StoreCondition.Absent);

    /// <summary>Whether the others can rely on the copies of a member.</summary>
    internal bool IsReadyOn(NodeId member) => AllOf(member, static condition => condition == StoreCondition.Ready);

    /// <summary>Whether all copies of a member are ready, or become so by themselves.</summary>
    internal bool IsRunningOn(NodeId member) =>
        AllOf(member, static condition => condition is StoreCondition.Ready or StoreCondition.Incomplete);

    /// <summary>The logs of which a connected member has a copy that no fault has stopped.</summary>
    internal IEnumerable<StoreName> LogsRunningOn(NodeId member) => Stores.Where(store => store.HasLog
        && _reports.FirstOrDefault(report => report.Member == member)?.Find(store)
            is { Condition: not (StoreCondition.Absent or StoreCondition.Stopped) });

    private List<StoreReport> ReportsOf(Configuration voters) =>
        [.. _reports.Where(report => voters.IsVoter(report.Member) && report.Stores is not null)];

    private bool AllOf(NodeId member, Func<StoreCondition, bool> holds) =>
        _reports.FirstOrDefault(report => report.Member == member) is var report
        && Stores.All(store => holds(report?.Find(store)?.Condition ?? StoreCondition.Absent));
}
