using Synod.Contracts.Typed;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.TypedState.Replication;

namespace Synod.Api.Console.Status;

/// <summary>One store of this node.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Page">The page that shows its content; null if there is none.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="Rows">The rows of a typed state; null for other stores.</param>
internal sealed record StoreSize(string Name, string? Page, long Bytes, long? Rows = null);

/// <summary>The sizes of all stores. Those without a counter are estimated in the background, now and then.</summary>
internal sealed class StoreSizes(HostedNode node)
{
    /// <summary>An estimate can list many files, so it takes at most this part of the time.</summary>
    private const int PausePerEstimate = 100;

    private readonly Lock _gate = new();
    private volatile IReadOnlyDictionary<string, long> _estimates = new Dictionary<string, long>();
    private Task _estimating = Task.CompletedTask;

    public IReadOnlyList<StoreSize> Read(IReadOnlyList<IStoreView> views)
    {
        List<StoreSize> all = [new(StoreName.Keys.Text, "keys", node.Node.Figures.BytesUsed)];
        all.AddRange(node.Groups.OrderBy(static group => group.Value.State.Group).Select(group =>
            group.Value.State.Machine switch
            {
                ContractState { Rows: var rows } => new StoreSize(
                    group.Key, "tables", rows.Bytes,
                    rows.Tables.Where(static table => new RowKey(table.Key, "").IsOfApplication)
                        .Sum(static table => (long)table.Value.Rows.Count)),
                var state when views.FirstOrDefault(each => each.Shows(state)) is { } view =>
                    new(group.Key, view.Page, view.BytesOf(state) ?? EstimateOf(group.Key)),
                _ => new(group.Key, null, EstimateOf(group.Key)),
            }));
        if (node.Registers is not null)
        {
            all.Add(new(StoreName.Registers.Text, "registers", EstimateOf(StoreName.Registers.Text)));
        }
        if (node.Blobs is not null)
        {
            all.Add(new(StoreName.Objects.Text, "buckets", EstimateOf(StoreName.Objects.Text)));
        }
        return all;
    }

    private long EstimateOf(string store)
    {
        lock (_gate)
        {
            _estimating = _estimating.IsCompleted ? Task.Run(EstimateAsync) : _estimating;
        }
        return _estimates.GetValueOrDefault(store);
    }

    private async Task EstimateAsync()
    {
        var began = node.Http.Time.GetTimestamp();
        try
        {
            _estimates = node.EstimateBytes();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A file has vanished during the listing. The last estimate stays until the next one.
        }
        await Task.Delay(PausePerEstimate * node.Http.Time.GetElapsedTime(began), node.Http.Time).ConfigureAwait(false);
    }
}
