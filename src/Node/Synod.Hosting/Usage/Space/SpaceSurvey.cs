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
    /// <summary>Several times the work of a slice, so that a walk leaves most of a processor to the clients.</summary>
    private static readonly TimeSpan RestPerSlice = TimeSpan.FromMilliseconds(1);

    private readonly List<string> _missing = [];

    /// <summary>It is negative after a timer that was late. Some systems have timers of 15 ms.</summary>
    private TimeSpan _restOwed;

    public HostedNode Node => node;

    public Caller Caller => caller;

    public Rights Rights { get; } = node.Authenticator.Access.RightsOf(caller);

    /// <summary>Only names that begin with it count.</summary>
    public byte[] Prefix => prefix;

    /// <exception cref="UncountedException">The store has given no result.</exception>
    public static T ValueOf<T>(NodeAnswer<T> answer) => answer.Failure is { } failure
        ? throw new UncountedException($"it does not answer on this member ({failure})")
        : answer.Value;

    public PartTally NewTally(ReadOnlySpan<byte> separators) => new(new PartRule(prefix.Length, [.. separators]), top);

    /// <summary>Call it between two slices of a walk. It throws if the client has left.</summary>
    public async Task RestAsync()
    {
        cancellation.ThrowIfCancellationRequested();
        _restOwed += RestPerSlice;
        if (_restOwed >= RestPerSlice)
        {
            var began = node.Http.Time.GetTimestamp();
            await Task.Delay(_restOwed, node.Http.Time, cancellation).ConfigureAwait(false);
            _restOwed -= node.Http.Time.GetElapsedTime(began);
        }
    }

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
