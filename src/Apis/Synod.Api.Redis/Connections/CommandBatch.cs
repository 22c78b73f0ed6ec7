using System.Threading.Tasks.Sources;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Contracts;
using Synod.Hosting.Limits;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>The answer to a command that may still run.</summary>
internal interface IPendingReply
{
    /// <summary>Whether all requests of the command have ended.</summary>
    bool HasEnded { get; }

    /// <summary>Writes the answer. The batch calls it after all requests of the command have ended.</summary>
    void WriteTo(ReplyWriter reply);
}

/// <summary>
/// Commands of one connection that arrived together. The <see cref="PipelineOrder"/> decides which run at the same
/// time. Those on one key run in their order, as one change where possible. Answers are written in the order of the
/// commands, as early as possible.
/// </summary>
/// <remarks>
/// The order of calls is: <see cref="Add(IKeyCall)"/>; then <see cref="TryStart"/>, <see cref="WhenEnded"/>,
/// <see cref="TakeBackRefused"/> and <see cref="TryWriteReply"/> until nothing is left to start.
/// </remarks>
/// <param name="node">The registers.</param>
/// <param name="answers">The memory for answers on all connections together.</param>
/// <param name="isOrdered">See <see cref="RedisApiOptions.OrdersPipelines"/>.</param>
internal sealed class CommandBatch(IRegisterNode node, ByteBudget answers, bool isOrdered = true)
{
    /// <summary>The maximum number of commands in a batch.</summary>
    public const int CommandsMax = 1024;

    /// <summary>
    /// While longer answers wait for an earlier command, only the first command starts. So a batch holds little more
    /// than the values of one start, which the <see cref="PipelineOrder"/> limits.
    /// </summary>
    private const int WaitingBytesMax = 1 << 20;

    /// <summary>After this much work for the answers of reads, other connections get the thread.</summary>
    private const int ReadStepsMax = WorkBudget.StepsMax / 10;

    private readonly List<IPendingReply> _replies = [];
    private readonly List<IKeyCall> _waiting = [];
    private readonly List<KeySequence> _sequences = [];
    private readonly List<KeyRead> _started = [];
    private readonly KeyFilter _keys = new();
    private readonly Completion _ended = new();
    private readonly PipelineOrder _order = new(isOrdered);
    private BatchTransaction? _transaction;
    private ChangeWindow? _window;

    /// <summary>The number of requests that have not ended, plus one until the batch is awaited.</summary>
    private int _running;
    private bool _mayEndInline;
    private int _written;
    private bool _isOneCommand;
    private long _readSteps;

    public HeldValues Held { get; } = new(answers);

    /// <summary>The window of the started changes; null if they have only one key.</summary>
    public ChangeWindow? Window { get; private set; }

    /// <summary>Whether there are no commands.</summary>
    public bool IsEmpty => _replies.Count == 0;

    /// <summary>Whether the batch takes no more commands.</summary>
    public bool IsFull => Math.Max(_replies.Count, _waiting.Count) >= CommandsMax;

    /// <summary>Whether the ended requests have only a few short answers.</summary>
    public bool IsShort { get; private set; }

    /// <summary>Adds the answer to a command. The caller adds its calls separately.</summary>
    public void Add(IPendingReply reply) => _replies.Add(reply);

    /// <summary>Adds a call of a command.</summary>
    public void Add(IKeyCall call) => _waiting.Add(call);

    /// <summary>Starts the next calls that need not wait for others.</summary>
    /// <returns>False if no call is left.</returns>
    public bool TryStart()
    {
        _started.Clear();
        if (Window?.Restart() is { Length: > 0 } returned)
        {
            _ended.Reset();
            _running = 1 + returned.Length;
            Array.ForEach(returned, node.Submit);
            return true;
        }
        TakeBackTooLarge();
        TakeBackSplit();
        if (_waiting.Count == 0)
        {
            Held.EndWait();
            return false;
        }
        _ended.Reset();
        (_running, _readSteps) = (1, 0);
        var (count, isTransaction) = _waiting.Count == 1 ? (1, false) : _order.Next(_waiting);
        if (Held.Bytes > WaitingBytesMax)
        {
            count = Math.Min(count, PipelineOrder.EndOfCommand(_waiting, 0));
        }
        _isOneCommand = count <= PipelineOrder.EndOfCommand(_waiting, 0);
        for (var i = 0; i < count; i++)
        {
            if (_waiting[i] is KeyRead read)
            {
                _started.Add(read);
            }
        }
        IsShort = _waiting.Count <= ThreadPolicy.AnswersMax;
        if (isTransaction)
        {
            _transaction = new BatchTransaction(this, _waiting, count);
            _order.Started(_transaction.Calls.Count);
            _waiting.RemoveRange(0, _transaction.Calls.Count);
            _running++;
            node.Submit(_transaction.Request);
            return true;
        }
        _order.Started(count);
        if (HasRepeatedKeys(count) || NeedsShares(count))
        {
            CombineByKey(count);
            return true;
        }
        ChooseWindow(count);
        for (var i = 0; i < count; i++)
        {
            Submit(_waiting[i]);
        }
        _waiting.RemoveRange(0, count);
        return true;
    }

    /// <summary>Records that a request has ended. Any thread may call this method.</summary>
    /// <param name="isShort">Whether its answer is certainly short.</param>
    public void RequestEnded(bool isShort = false)
    {
        if (!isShort)
        {
            IsShort = false;
        }
        if (Interlocked.Decrement(ref _running) == 0)
        {
            _ended.Set(isInline: _mayEndInline && IsShort);
        }
    }

    /// <summary>Waits until all started requests have ended.</summary>
    /// <param name="mayEndInline">
    /// Whether the caller continues on the thread that ends the last request, if the batch <see cref="IsShort"/>.
    /// </param>
    public ValueTask WhenEnded(bool mayEndInline = false)
    {
        _mayEndInline = mayEndInline;
        return Interlocked.Decrement(ref _running) == 0 ? default : _ended.Task;
    }

    /// <summary>Writes the next answer, if its command has ended. After the last answer, the next batch begins.</summary>
    public bool TryWriteReply(ReplyWriter reply)
    {
        if (_written == _replies.Count || !_replies[_written].HasEnded)
        {
            return false;
        }
        _replies[_written].WriteTo(reply);
        _replies[_written++] = null!; // Its memory is free now.
        if (_written == _replies.Count)
        {
            _replies.Clear();
            _written = 0;
        }
        return true;
    }

    /// <summary>Counts the work for the answer of a read.</summary>
    public void CountRead(long steps) => _readSteps += steps;

    /// <summary>Lets other connections run if the last answers took much work.</summary>
    public async ValueTask YieldAfterWorkAsync()
    {
        if (_readSteps > ReadStepsMax)
        {
            _readSteps = 0;
            await Task.Yield();
        }
    }

    /// <summary>Reserves memory for the value of a started read. Any thread may call this method.</summary>
    public bool TryHold(int bytes) => Held.TryHold(bytes, isOfPipeline: !_isOneCommand);

    /// <summary>
    /// If a value has found no memory, the reads of its start run again: in smaller groups, or after a wait if they are
    /// one command. All of them do, because otherwise a later read could show an earlier state.
    /// </summary>
    /// <returns>The bytes to wait for before the next start, or 0.</returns>
    public long TakeBackRefused()
    {
        if (!_started.Exists(static read => read.LacksMemory))
        {
            Held.EndWait();
            return 0;
        }
        if (_isOneCommand && Held.HasWaitedTooLong)
        {
            return 0;
        }
        var reads = _started.FindAll(static read => read.HasState);
        var bytes = reads.Sum(static read => (long)read.Forget());
        _waiting.InsertRange(0, reads);
        _order.Narrow(reads.Count);
        return _isOneCommand ? bytes : 0;
    }

    private bool NeedsShares(int count) =>
        count > 1 && _waiting.FindIndex(0, count, static call => !call.IsRead && !call.IsLight) >= 0;

    private bool HasRepeatedKeys(int count)
    {
        if (count == 1)
        {
            return false;
        }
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

    /// <summary>
    /// Starts one request for each key of the first calls. Calls that do not fit into it wait for the next start.
    /// </summary>
    private void CombineByKey(int count)
    {
        var byKey = new Dictionary<ReadOnlyMemory<byte>, KeySequence>(KeyComparer.Instance);
        var left = 0;
        for (var i = 0; i < count; i++)
        {
            var call = _waiting[i];
            if (!byKey.TryGetValue(call.Key, out var sequence))
            {
                byKey.Add(call.Key, sequence = new KeySequence(this));
            }
            if (!sequence.TryAdd(call))
            {
                _waiting[left++] = call;
            }
        }
        _waiting.RemoveRange(left, count - left);
        ChooseWindow(byKey.Count);
        var shared = new WorkShare(byKey.Values.Count(static sequence => !sequence.IsRead && !sequence.IsLight));
        foreach (var sequence in byKey.Values)
        {
            var share = sequence.IsRead || sequence.IsLight ? default : shared;
            if (sequence.HasOneCall && share.IsWhole)
            {
                Submit(sequence.Calls[0]);
                continue;
            }
            Interlocked.Increment(ref _running);
            _sequences.Add(sequence);
            node.Submit(sequence.CreateRequest(share));
        }
    }

    /// <summary>
    /// The result of several calls together can exceed a limit that each of them respects. None of them has run then,
    /// and they run again one by one. Calls that have exceeded their share of the work run again with fewer others.
    /// </summary>
    private void TakeBackTooLarge()
    {
        foreach (var sequence in _sequences)
        {
            if (sequence.IsTooLarge)
            {
                sequence.Calls.ForEach(static call => call.MustRunAlone = true);
                _waiting.InsertRange(0, sequence.Calls);
            }
            else if (sequence.HasExceededShare)
            {
                _waiting.InsertRange(0, sequence.Calls);
                _order.Narrow(sequence.Calls.Count);
            }
        }
        _sequences.Clear();
    }

    private void TakeBackSplit()
    {
        if (_transaction is { HasExceededShare: true })
        {
            _waiting.InsertRange(0, _transaction.Calls);
            _order.Narrow(_transaction.Calls.Count);
        }
        else if (_transaction is { MustBeSplit: true })
        {
            _waiting.InsertRange(0, _transaction.Calls);
            _order.Failed(_transaction.Calls.Count);
        }
        else if (_transaction is { IsOneCommand: false })
        {
            _order.Committed();
        }
        _transaction = null;
    }

    private void ChooseWindow(int keys) => Window = keys > 1 ? _window ??= new(() => RequestEnded()) : null;

    private void Submit(IKeyCall call)
    {
        if (call.IsObsolete)
        {
            call.TakeFailure(RegisterFailure.TooLarge);
            return;
        }
        Interlocked.Increment(ref _running);
        node.Submit(call.Request);
    }

    /// <summary>Lets one thread wait for the end of all requests. The object is reused, so waiting allocates nothing.</summary>
    private sealed class Completion : IValueTaskSource
    {
        private ManualResetValueTaskSourceCore<bool> _core;

        public ValueTask Task => new(this, _core.Version);

        public void Reset() => _core.Reset();

        public void Set(bool isInline)
        {
            _core.RunContinuationsAsynchronously = !isInline;
            _core.SetResult(true);
        }

        void IValueTaskSource.GetResult(short token) => _core.GetResult(token);

        ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

        void IValueTaskSource.OnCompleted(
            Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            _core.OnCompleted(continuation, state, token, flags);
    }
}
