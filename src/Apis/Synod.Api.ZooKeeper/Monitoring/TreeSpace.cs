using System.Runtime.InteropServices;
using Synod.Engine;
using Synod.Hosting.Serving;
using Synod.Hosting.Usage.Space;
using Synod.KeyValue.Access;
using Synod.ZooKeeper;
using Synod.ZooKeeper.Tree;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>The paths and the data of the tree. The part <c>/shop/</c> is that node with all nodes below it.</summary>
internal sealed class TreeSpace : ISpaceSource
{
    private const int StepsPerSlice = 1024;

    /// <summary>The tree has no order, so each subtree of the level needs a sum until the walk ends.</summary>
    private const int SubtreesMax = 50_000;

    public string Store => SpaceStores.ZooKeeper;

    public async Task<PartTally?> CountAsync(SpaceSurvey survey)
    {
        if (!survey.Node.Groups.TryGetValue(TreeListing.GroupName, out var group)
            || !TreeListing.IsTree(group.State.Machine))
        {
            return null;
        }
        List<string> readable = survey.Rights.IsRoot
            ? ["/"]
            : [.. from subtree in survey.Rights.Subtrees where subtree.Mode != AccessMode.Write select subtree.Path];
        var level = new Level(survey.NewTally(PartRule.OfPaths), survey.Prefix.Length);
        // Without users the caller is any client, so the ACLs count.
        var isRoot = survey.Rights.IsRoot && survey.Node.Authenticator.Access.IsEnabled;
        var walk = new TreeSizes(readable, survey.Prefix, isRoot, level.Add);
        while (readable.Count > 0 && !await StepAsync(group, walk).ConfigureAwait(false))
        {
            await survey.RestAsync().ConfigureAwait(false);
        }
        if (walk.HasSkipped)
        {
            survey.Misses("Nodes of ZooKeeper that an ACL protects are missing. A user with the role root sees them.");
        }
        if (level.IsOverfull)
        {
            survey.Misses($"This level has more than {SubtreesMax} subtrees, so some count only in its sum.");
        }
        return level.End();
    }

    /// <returns>Whether the walk has ended.</returns>
    private static async Task<bool> StepAsync(StateMachineNode group, TreeSizes walk) => SpaceSurvey.ValueOf(
        await group.QueryAsync(linearizable: false, state => walk.Step(state, StepsPerSlice)).ConfigureAwait(false));

    private sealed class Level(PartTally tally, int prefixBytes)
    {
        private readonly Dictionary<byte[], Amount>.AlternateLookup<ReadOnlySpan<byte>> _subtrees =
            new Dictionary<byte[], Amount>(new BytesComparer((ulong)Random.Shared.NextInt64()))
                .GetAlternateLookup<ReadOnlySpan<byte>>();

        public bool IsOverfull { get; private set; }

        public void Add(ReadOnlySpan<byte> path, int dataBytes, bool hasChildren)
        {
            var amount = Amount.OfEntry(path.Length + dataBytes);
            var needsSlash = path.Length < prefixBytes || (hasChildren && path.Length < tally.Rule.NameBytesMax);
            var name = needsSlash ? (byte[])[.. path, Paths.Separator] : path;
            if (tally.Rule.GroupLengthOf(name) is not { } length)
            {
                tally.Add(name, amount);
            }
            else if (_subtrees.Dictionary.Count < SubtreesMax || _subtrees.ContainsKey(name[..length]))
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_subtrees, name[..length], out _) += amount;
            }
            else
            {
                IsOverfull = true;
                tally.AddToRest(amount);
            }
        }

        public PartTally End()
        {
            foreach (var (name, amount) in _subtrees.Dictionary)
            {
                tally.Add(name, amount);
            }
            return tally;
        }
    }
}
