namespace Synod.Api.Redis.Connections;

/// <summary>
/// The calls of a batch that wait for their start. It hands out the next ones, alone or in groups, and takes back those
/// that need a <see cref="Retry"/>.
/// </summary>
/// <param name="isOrdered">See <see cref="RedisApiOptions.OrdersPipelines"/>.</param>
internal sealed class CallQueue(bool isOrdered)
{
    private readonly List<IKeyCall> _waiting = [];
    private readonly PipelineOrder _order = new(isOrdered);
    private readonly KeyFilter _keys = new();

    /// <summary>The groups of the last start.</summary>
    private readonly List<ICallGroup> _groups = [];

    public int Count => _waiting.Count;

    /// <summary>The number of calls of the first command.</summary>
    public int CountOfFirstCommand => PipelineOrder.EndOfCommand(_waiting, 0);

    public IKeyCall this[int index] => _waiting[index];

    public void Add(IKeyCall call) => _waiting.Add(call);

    /// <summary>How many of the first calls may start together, and whether they need a transaction.</summary>
    public (int Count, bool IsTransaction) Choose() => _waiting.Count == 1 ? (1, false) : _order.Next(_waiting);

    /// <summary>Whether the first calls repeat a key, or must share their work.</summary>
    public bool NeedSequences(int count) => count > 1
        && (HasRepeatedKeys(count) || _waiting.FindIndex(0, count, static call => !call.IsRead && !call.IsLight) >= 0);

    /// <summary>Removes the first calls, which have started.</summary>
    public void Remove(int count)
    {
        _order.Started(count);
        _waiting.RemoveRange(0, count);
    }

    /// <summary>Takes as many of the first calls as fit into one transaction.</summary>
    public BatchTransaction TakeTransaction(CommandBatch batch, int count)
    {
        var transaction = new BatchTransaction(batch, _waiting, count);
        Remove(transaction.Calls.Count);
        _groups.Add(transaction);
        return transaction;
    }

    /// <summary>Takes a sequence for each key of the first calls. Calls that do not fit into it keep waiting.</summary>
    public IReadOnlyCollection<KeySequence> TakeSequences(CommandBatch batch, int count)
    {
        var byKey = new Dictionary<ReadOnlyMemory<byte>, KeySequence>(KeyComparer.Instance);
        var left = 0;
        for (var i = 0; i < count; i++)
        {
            var call = _waiting[i];
            if (!byKey.TryGetValue(call.Key, out var sequence))
            {
                sequence = new KeySequence(batch);
                byKey.Add(call.Key, sequence);
                _groups.Add(sequence);
            }
            if (!sequence.TryAdd(call))
            {
                _waiting[left++] = call;
            }
        }
        _order.Started(count);
        _waiting.RemoveRange(left, count - left);
        return byKey.Values;
    }

    /// <summary>Call this when all requests of the last start have ended.</summary>
    public void EndStart()
    {
        foreach (var group in _groups)
        {
            if (group.Retry != Retry.None)
            {
                TakeBack(group.Calls, group.Retry);
            }
            else if (group is BatchTransaction { IsOneCommand: false })
            {
                _order.Committed();
            }
        }
        _groups.Clear();
    }

    /// <summary>Puts calls that have changed nothing before all others.</summary>
    public void TakeBack(IReadOnlyCollection<IKeyCall> calls, Retry retry)
    {
        _waiting.InsertRange(0, calls);
        switch (retry)
        {
            case Retry.InSmallerGroups:
                _order.Narrow(calls.Count);
                break;
            case Retry.WithoutTransaction:
                _order.Failed(calls.Count);
                break;
            case Retry.OneByOne:
                foreach (var call in calls)
                {
                    call.MustRunAlone = true;
                }
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(retry), retry, "These calls have their answers.");
        }
    }

    private bool HasRepeatedKeys(int count)
    {
        _keys.Clear();
        for (var i = 0; i < count; i++)
        {
            if (!_keys.TryAdd(_waiting[i].Key.Span))
            {
                return true;
            }
        }
        return false;
    }
}
