using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue.Values;

/// <summary>Publishes the keys whose present value is damaged and has not come back. Any thread may read.</summary>
internal sealed class LostKeys
{
    /// <summary>An update looks up each such key, so many of them make it rarer.</summary>
    private static readonly TimeSpan PausePerValue = TimeSpan.FromMicroseconds(100);

    private volatile ValueName[] _all = [];
    private Instant _updateAt;

    public IReadOnlyList<ValueName> All => _all;

    /// <summary>Runs on the apply actor.</summary>
    public void Update(Instant now, OrderedStore store)
    {
        if (store.MissingValues == 0)
        {
            _all = [];
        }
        else if (now >= _updateAt)
        {
            _updateAt = now + (PausePerValue * store.MissingValues);
            _all = [.. store.KeysWithoutValue()];
        }
    }
}
