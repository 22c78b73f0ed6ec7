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

    private readonly CallQueue _waiting = new(isOrdered);
    private readonly RunningRequests _running = new();
    private readonly List<IPendingReply> _replies = [];

    /// <summary>The number of replies that are written.</summary>
    private int _written;

    /// <summary>Whether the last answer about a collection was quick. Otherwise the next one is not tried so.</summary>
    private bool _wasAnswerQuick;

    // These three describe the last start.
    private readonly List<KeyRead> _reads = [];
    private bool _isOneCommand;
    private long _readSteps;

    public HeldValues Held { get; } = new(answers);

    /// <summary>The window of the started changes; null if they have only one key.</summary>
    public ChangeWindow? Window { get; private set; }

    /// <summary>Whether there are no commands.</summary>
    public bool IsEmpty => _replies.Count == 0;

    /// <summary>Whether the batch takes no more commands.</summary>
    public bool IsFull => Math.Max(_replies.Count, _waiting.Count) >= CommandsMax;

    /// <inheritdoc cref="RunningRequests.IsShort"/>
    public bool IsShort => _running.IsShort;

    /// <summary>Whether a short answer about a collection would spare the connection a change of threads.</summary>
    public bool WantsQuickAnswer => _wasAnswerQuick && _running.IsShort;

    private ChangeWindow ReusedWindow => field ??= new(() => RequestEnded());

    /// <summary>Adds the answer to a command. The caller adds its calls separately.</summary>
    public void Add(IPendingReply reply) => _replies.Add(reply);

    /// <summary>Adds a call of a command.</summary>
    public void Add(IKeyCall call) => _waiting.Add(call);

    /// <summary>Starts the next calls that need not wait for others.</summary>
    /// <returns>False if no call is left.</returns>
    public bool TryStart()
    {
        _reads.Clear();
        if (Window?.Restart() is { Length: > 0 } returned)
        {
            _running.Reset();
            Array.ForEach(returned, Submit); // The window had no room for them, so they have not run yet.
            return true;
        }
        _waiting.EndStart();
        if (_waiting.Count == 0)
        {
            Held.EndWait();
            return false;
        }
        var (count, isTransaction) = _waiting.Choose();
        if (Held.Bytes > WaitingBytesMax)
        {
            count = Math.Min(count, _waiting.CountOfFirstCommand);
        }
        BeginStart(count);
        if (isTransaction)
        {
            Submit(_waiting.TakeTransaction(this, count).Request);
        }
        else if (_waiting.NeedSequences(count))
        {
            StartSequences(_waiting.TakeSequences(this, count));
        }
        else
        {
            StartEach(count);
        }
        return true;
    }

    /// <summary>Fails the calls that have not started. Call it when those of the last start have ended.</summary>
    public void FailWaiting(RegisterFailure failure)
    {
        _waiting.EndStart();
        for (var i = 0; i < _waiting.Count; i++)
        {
            _waiting[i].TakeFailure(failure);
        }
        _waiting.Remove(_waiting.Count);
    }

    /// <inheritdoc cref="RunningRequests.End"/>
    public void RequestEnded(bool isShort = false) => _running.End(isShort);

    /// <inheritdoc cref="RunningRequests.WhenEnded"/>
    public ValueTask WhenEnded(bool mayEndInline = false) => _running.WhenEnded(mayEndInline);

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

    public void NoteCollectionAnswer(bool isQuick) => _wasAnswerQuick = isQuick;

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
        if (!_reads.Exists(static read => read.LacksMemory))
        {
            Held.EndWait();
            return 0;
        }
        if (_isOneCommand && Held.HasWaitedTooLong)
        {
            return 0;
        }
        var reads = _reads.FindAll(static read => read.HasState);
        var bytes = reads.Sum(static read => (long)read.Forget());
        _waiting.TakeBack(reads, Retry.InSmallerGroups);
        return _isOneCommand ? bytes : 0;
    }

    private void BeginStart(int count)
    {
        _running.Reset();
        _running.IsShort = _waiting.Count <= ThreadPolicy.AnswersMax;
        _readSteps = 0;
        _isOneCommand = count <= _waiting.CountOfFirstCommand;
        for (var i = 0; i < count; i++)
        {
            if (_waiting[i] is KeyRead read)
            {
                _reads.Add(read);
            }
        }
    }

    private void StartEach(int count)
    {
        ChooseWindow(count);
        for (var i = 0; i < count; i++)
        {
            Start(_waiting[i]);
        }
        _waiting.Remove(count);
    }

    private void StartSequences(IReadOnlyCollection<KeySequence> sequences)
    {
        ChooseWindow(sequences.Count);
        var shared = new WorkShare(sequences.Count(static sequence => !sequence.IsRead && !sequence.IsLight));
        foreach (var sequence in sequences)
        {
            var share = sequence.IsRead || sequence.IsLight ? default : shared;
            if (sequence.HasOneCall && share.IsWhole)
            {
                Start(sequence.Calls[0]);
            }
            else
            {
                Submit(sequence.CreateRequest(share));
            }
        }
    }

    private void ChooseWindow(int keys) => Window = keys > 1 ? ReusedWindow : null;

    private void Start(IKeyCall call)
    {
        if (call.IsObsolete)
        {
            call.TakeFailure(RegisterFailure.TooLarge);
        }
        else
        {
            Submit(call.Request);
        }
    }

    private void Submit(RegisterRequest request)
    {
        _running.Add();
        node.Submit(request);
    }
}
