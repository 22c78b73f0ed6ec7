using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using Synod.Engine;

namespace Synod.Node.Stores.Groups;

/// <summary>The present node of each group, by its name. Groups can be added, and a group can get a new node.</summary>
internal sealed class GroupNodes(HostedStores stores) : IReadOnlyDictionary<string, StateMachineNode>
{
    public int Count => Supervisors.Count();

    public IEnumerable<string> Keys => this.Select(static group => group.Key);

    public IEnumerable<StateMachineNode> Values => this.Select(static group => group.Value);

    private IEnumerable<GroupSupervisor> Supervisors => stores.All.OfType<GroupSupervisor>();

    public StateMachineNode this[string key] =>
        Find(key)?.Node ?? throw new KeyNotFoundException($"This node has no group {key}.");

    /// <summary>Each request of a client calls it, so it allocates nothing.</summary>
    public GroupHost? Find(string name)
    {
        foreach (var entry in stores.Entries)
        {
            if (entry.Store is GroupSupervisor group && entry.Name.Text == name)
            {
                return group.Current;
            }
        }
        return null;
    }

    public void Measure(Meter meter)
    {
        meter.CreateObservableGauge(
            "synod_groups_stopped", () => Supervisors.LongCount(static group => group.Current.HasFault),
            description: "Groups that a fault has stopped on this node.");
        meter.CreateObservableGauge(
            "synod_groups_disk_full", () => Values.LongCount(static node => node.Status.NoSpace is not null),
            description: "Groups that refuse writes because their disk is full.");
    }

    public bool ContainsKey(string key) => Find(key) is not null;

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out StateMachineNode value) =>
        (value = Find(key)?.Node) is not null;

    public IEnumerator<KeyValuePair<string, StateMachineNode>> GetEnumerator() =>
        Supervisors.Select(static group => KeyValuePair.Create(group.Current.Name, group.Current.Node)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
