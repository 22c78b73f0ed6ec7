using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Contracts;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Connections;

/// <summary>A command on one key, or the part of a command on several keys that uses one of them.</summary>
internal interface IKeyCall : IPendingReply
{
    /// <summary>The key.</summary>
    ReadOnlyMemory<byte> Key { get; }

    /// <summary>The command with its arguments.</summary>
    Command Command { get; }

    /// <summary>Whether the command never changes the register.</summary>
    bool IsRead { get; }

    /// <summary>See <see cref="CommandSpec.IsLight"/>.</summary>
    bool IsLight { get; }

    /// <summary>Whether the command can free a lock.</summary>
    Release Release { get; }

    /// <summary>Whether it belongs to the same command of the client as the call before it.</summary>
    bool ContinuesCommand { get; }

    /// <summary>Whether the command must be the only one of its change.</summary>
    bool MustRunAlone { get; set; }

    /// <summary>Whether the command need not run, because the answer that it belongs to is too long.</summary>
    bool IsObsolete { get; }

    /// <summary>The request that runs this command alone.</summary>
    RegisterRequest Request { get; }

    /// <summary>Takes the answer from a change that has run several commands.</summary>
    void TakeAnswer(ReadOnlyMemory<byte> answer);

    /// <summary>Takes the failure of a change that should have run several commands.</summary>
    void TakeFailure(RegisterFailure failure);
}

/// <summary>A command that may change one register.</summary>
internal sealed class KeyChange(CommandBatch batch, ReadOnlyMemory<byte> key, Command command, CommandSpec function)
    : ChangeRequest(key, command.Bytes), IKeyCall
{
    /// <inheritdoc/>
    public Release Release => function.Release;

    /// <inheritdoc/>
    public bool ContinuesCommand { get; init; }

    /// <summary>The answer; empty if there was a failure.</summary>
    public ReadOnlyMemory<byte> Answer { get; private set; }

    /// <summary>The reason why there is no answer, or null.</summary>
    public RegisterFailure? Failure { get; private set; }

    /// <inheritdoc/>
    public bool HasEnded => Failure is not null || !Answer.IsEmpty;

    /// <inheritdoc/>
    public bool IsObsolete => false;

    /// <inheritdoc/>
    public Command Command => command;

    /// <inheritdoc/>
    public bool IsRead => false;

    /// <inheritdoc/>
    public bool IsLight => function.IsLight;

    /// <inheritdoc/>
    public bool MustRunAlone { get; set; } = function.UsesVersion;

    /// <inheritdoc/>
    public RegisterRequest Request => this;

    internal override ChangeWindow? Window => batch.Window;

    /// <inheritdoc/>
    public void TakeAnswer(ReadOnlyMemory<byte> answer) => Answer = answer;

    /// <inheritdoc/>
    public void TakeFailure(RegisterFailure failure) => Failure = failure;

    /// <inheritdoc/>
    public override void Done(ReadOnlyMemory<byte> outcome)
    {
        Answer = outcome;
        batch.RequestEnded(isShort: outcome.Length <= ThreadPolicy.BytesMax);
    }

    /// <inheritdoc/>
    public override void Fail(RegisterFailure failure)
    {
        Failure = failure;
        batch.RequestEnded();
    }

    /// <inheritdoc/>
    public void WriteTo(ReplyWriter reply)
    {
        if (Failure is { } failure)
        {
            reply.Error(FailureText.OfChange(failure));
            return;
        }
        reply.Raw(Answer.Span);
    }
}

/// <summary>Counts the bytes of the values in one answer, which is limited.</summary>
internal sealed class AnswerSize
{
    private long _bytes;

    /// <summary>Whether the answer is too long.</summary>
    public bool IsExceeded => Interlocked.Read(ref _bytes) > RespLimits.AnswerBytesMax;

    /// <summary>Adds a value.</summary>
    public void Add(int bytes) => Interlocked.Add(ref _bytes, bytes);
}

/// <summary>A command that reads one register.</summary>
/// <param name="batch">The batch of the command.</param>
/// <param name="key">The register.</param>
/// <param name="command">The command.</param>
/// <param name="function">Its function.</param>
/// <param name="size">The size of the answer that contains this one, or null.</param>
internal sealed class KeyRead(
    CommandBatch batch, ReadOnlyMemory<byte> key, Command command, CommandSpec function, AnswerSize? size = null)
    : ReadRequest(key), IKeyCall
{
    /// <summary>A quick answer has about 20,000 steps, which is less than one change of a large collection.</summary>
    private const int QuickHalvings = 9;

    [ThreadStatic]
    private static AnswerBuffer? s_answer;

    [ThreadStatic]
    private static AnswerBuffer? s_quickAnswer;

    private RegisterView _state;
    private ReadOnlyMemory<byte> _answer;
    private int _bytes;

    /// <summary>Whether the read has got the state of its register, even if it could not keep it.</summary>
    public bool HasState { get; private set; }

    public bool LacksMemory => HasState && Failure == RegisterFailure.TooManyRequests && !IsObsolete;

    /// <inheritdoc/>
    public override bool ReadsTimeToLive => function.ReadsTimeToLive(command.Arguments.Count);

    /// <summary>The reason why the register could not be read, or null.</summary>
    public RegisterFailure? Failure { get; private set; }

    /// <inheritdoc/>
    public bool HasEnded { get; private set; }

    /// <inheritdoc/>
    public Command Command => command;

    /// <inheritdoc/>
    public bool IsRead => true;

    /// <inheritdoc/>
    public bool IsLight => function.IsLight;

    /// <inheritdoc/>
    public Release Release => Release.None;

    /// <inheritdoc/>
    public bool ContinuesCommand { get; init; }

    /// <inheritdoc/>
    public bool MustRunAlone { get; set; } = function.UsesVersion;

    /// <inheritdoc/>
    public bool IsObsolete => size is { IsExceeded: true };

    /// <inheritdoc/>
    public RegisterRequest Request => this;

    /// <summary>The answer about a collection can be much longer than the collection.</summary>
    public static bool IsShortString(in RegisterView state) => state.Payload.GetValueOrDefault().Span
        is [] or { Length: <= ThreadPolicy.BytesMax } and [(byte)ValueKind.String, ..];

    /// <inheritdoc/>
    public void TakeAnswer(ReadOnlyMemory<byte> answer) => (_answer, HasEnded) = (answer, true);

    /// <inheritdoc/>
    public void TakeFailure(RegisterFailure failure) => (Failure, HasEnded) = (failure, true);

    /// <summary>Takes the state of the register.</summary>
    public void TakeState(in RegisterView state)
    {
        (_bytes, HasState) = (state.Payload.GetValueOrDefault().Length, true);
        size?.Add(_bytes);
        if (IsObsolete)
        {
            TakeFailure(RegisterFailure.TooLarge);
        }
        else if (!batch.TryHold(_bytes))
        {
            TakeFailure(RegisterFailure.TooManyRequests);
        }
        else
        {
            (_state, HasEnded) = (state, true);
        }
    }

    /// <inheritdoc/>
    public override void Done(in RegisterView state)
    {
        TakeState(state);
        batch.RequestEnded(isShort: IsShortString(state) || (batch.WantsQuickAnswer && TryAnswerQuickly()));
    }

    /// <inheritdoc/>
    public override void Fail(RegisterFailure failure)
    {
        TakeFailure(failure);
        batch.RequestEnded();
    }

    /// <inheritdoc/>
    public void WriteTo(ReplyWriter reply)
    {
        if (Failure is { } failure)
        {
            reply.Error(FailureText.OfRead(failure));
            return;
        }
        if (!_answer.IsEmpty)
        {
            reply.Raw(_answer.Span);
            return;
        }
        var register = Open(halvings: 0);
        if (register.Kind is ValueKind.String)
        {
            function.Function!(register, command.Arguments, reply);
        }
        else
        {
            WriteLimited(register, reply);
        }
        batch.CountRead(register.Steps);
        ReleaseValue();
    }

    /// <summary>Undoes <see cref="TakeState"/> for another attempt. Returns the length of its value.</summary>
    public int Forget()
    {
        ReleaseValue();
        size?.Add(-_bytes);
        _answer = default;
        (Failure, HasEnded, HasState) = (null, false, false);
        return _bytes;
    }

    /// <summary>Frees the memory of the value, which is written or will not be.</summary>
    public void ReleaseValue()
    {
        batch.Held.Release(_state.Payload.GetValueOrDefault().Length);
        _state = default;
    }

    private RegisterEdit Open(int halvings)
    {
        var register = new RegisterEdit(_state, command.Arguments.Now) { IsOfRead = true, Halvings = halvings };
        register.SetSeed((ulong)Random.Shared.NextInt64());
        return register;
    }

    /// <summary>Answers about a collection on the thread of the registers, if that takes little work and room.</summary>
    private bool TryAnswerQuickly()
    {
        if (_state.Payload is not { Span: [not (byte)ValueKind.String, ..] })
        {
            return false;
        }
        var answer = s_quickAnswer ??= new AnswerBuffer(ThreadPolicy.BytesMax);
        answer.Clear();
        try
        {
            var reply = new ReplyWriter(answer) { Protocol = command.Arguments.Protocol };
            function.Function!(Open(QuickHalvings), command.Arguments, reply);
        }
#pragma warning disable CA1031 // The connection runs the command again with its whole budget, and meets any defect.
        catch (Exception)
#pragma warning restore CA1031
        {
            return false;
        }
        _answer = answer.Written.ToArray();
        ReleaseValue();
        return true;
    }

    /// <summary>
    /// Writes an answer that can be much longer than the register, because a command can name an element many times.
    /// </summary>
    private void WriteLimited(RegisterEdit register, ReplyWriter reply)
    {
        var answer = s_answer ??= new AnswerBuffer(RespLimits.AnswerBytesMax);
        answer.Clear();
        try
        {
            function.Function!(register, command.Arguments, new ReplyWriter(answer) { Protocol = reply.Protocol });
            reply.Raw(answer.Written);
            batch.NoteCollectionAnswer(isQuick: answer.Written.Length <= ThreadPolicy.BytesMax
                && register.Steps <= WorkBudget.StepsMax >> QuickHalvings);
        }
        catch (AnswerTooLongException)
        {
            reply.Error(KnownErrors.LongAnswer);
        }
        catch (LimitException limit)
        {
            reply.Error(limit.Message);
        }
    }
}
