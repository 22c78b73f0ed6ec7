using Synod.Engine.Lifecycle;
using Synod.Engine.Requests;
using Synod.Hosting.Serving;
using Synod.KeyValue.Access;
using Synod.Paxos;

namespace Synod.Hosting.Usage.Space;

/// <summary>One question for the space. Each <see cref="ISpaceSource"/> answers it in turn.</summary>
internal sealed class SpaceSurvey(
    HostedNode node, Caller caller, byte[] prefix, int top, CancellationToken cancellation)
{
    private readonly List<string> _missing = [];

    public HostedNode Node => node;

    public Caller Caller => caller;

    public Rights Rights { get; } = node.Authenticator.Access.RightsOf(caller);

    /// <summary>Only names that begin with it count.</summary>
    public byte[] Prefix => prefix;

    public CancellationToken Cancellation => cancellation;

    /// <exception cref="UncountedException">The store has given no result.</exception>
    public static T ValueOf<T>(NodeAnswer<T> answer) => answer.Failure is { } failure
        ? throw new UncountedException($"it does not answer on this member ({failure})")
        : answer.Value;

    public PartTally NewTally(ReadOnlySpan<byte> separators) => new(new PartRule(prefix.Length, [.. separators]), top);

    /// <summary>Says in a whole sentence what the answer lacks.</summary>
    public void Misses(string sentence) => _missing.Add(sentence);

    public async Task<SpaceReport> RunAsync(IEnumerable<ISpaceSource> sources, bool listsEmptyStores)
    {
        List<StoreSpace> stores = [];
        foreach (var source in sources)
        {
            try
            {
                if ((await source.CountAsync(this).ConfigureAwait(false))?.End(source.Store, prefix) is { } space
                    && (listsEmptyStores || space.Parts.Count > 0))
                {
                    stores.Add(space);
                }
            }
            catch (UncountedException e)
            {
                // All databases of Redis fail together, and share one sentence.
                Misses($"The store {source.Store.Split('/')[0]} is missing, because {e.Message}.");
            }
        }
        var member = node.Options.Name;
        if (node.OwnState.Phase != NodePhase.Ready || node.Node.Status.Leader == NodeId.None)
        {
            Misses($"Recent changes can be missing, because {member} is not ready or knows no leader.");
        }
        return new(
            member, !Rights.IsRoot, [.. stores.OrderByDescending(static each => each.Bytes)], [.. _missing.Distinct()]);
    }
}
