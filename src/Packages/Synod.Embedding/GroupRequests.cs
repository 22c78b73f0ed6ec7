using System.Diagnostics;
using Synod.Client;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Typed;
using Synod.TypedState.Replication;

namespace Synod;

/// <summary>Sends requests to one state machine of a node, and repeats those that are certain to be not done.</summary>
internal sealed class GroupRequests(SynodNode node, string name)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    public string Name => name;

    public TimeSpan Timeout { get; } = node.Options.RequestTimeout;

    /// <summary>Null while the node does not run.</summary>
    public StateMachineNode? Group => node.Host?.Group(name);

    /// <summary>This replica of a typed state, if it belongs to a cluster. Its rows need no turn of an actor.</summary>
    public ContractState? Replica =>
        Group is { Status.Serving: true } group ? group.State.Machine as ContractState : null;

    public static bool IsNotDone(Failure failure) => MayRetryCommand(failure)
        || failure is Failure.NotServing or Failure.NoSpace or Failure.LimitExceeded or Failure.NotAllowed;

    public Task<(Done? Done, Failure? Failure)> ExecuteAsync(
        ReadOnlyMemory<byte> command, CancellationToken cancellationToken) => RetryAsync(
        command,
        static (machine, command) =>
        {
            var execution = new Execution(command);
            machine.Submit(execution);
            return execution.Ended;
        },
        MayRetryCommand, needsLeader: true, null, cancellationToken);

    public Task<(ulong Done, Failure? Failure)> OpenSessionAsync() => RetryAsync(
        0,
        static (machine, _) =>
        {
            var opening = new Opening();
            machine.Submit(opening);
            return opening.Ended;
        },
        static failure => MayRetryRead(failure) || failure is Failure.Stopped, needsLeader: true, null, default);

    public Task<(bool Done, Failure? Failure)> CommitAsync(byte[] transaction, ClientCommandId id) => RetryAsync(
        (transaction, id),
        static (machine, input) =>
        {
            var commit = new Commit(input.transaction) { Client = input.id };
            machine.Submit(commit);
            return commit.Ended;
        },
        MayRetryCommand, needsLeader: true, null, CancellationToken.None);

    /// <summary>Runs a function on the apply actor.</summary>
    /// <exception cref="SynodException">The state could not be read in time.</exception>
    public async Task<TResult> ReadAsync<TResult>(
        Func<IStateMachine, TResult> read, bool linearizable, Activity? span, CancellationToken cancellationToken)
    {
        var (result, failure) = await QueryAsync(read, linearizable, linearizable, span, cancellationToken)
            .ConfigureAwait(false);
        return failure is null ? result! : throw new SynodException(ReasonOf(failure.Value));
    }

    /// <summary>The replica of a typed state, when its commands can be sent.</summary>
    public Task<(ContractState? Done, Failure? Failure)> AwaitLeaderAsync() =>
        Replica is { } replica && Group?.Status.Leader != NodeId.None
            ? Task.FromResult<(ContractState?, Failure?)>((replica, null))
            : QueryAsync(static state => (ContractState)state, false, true, null, CancellationToken.None);

    public string ReasonOf(Failure failure) =>
        node.ProblemOf(name) ?? failure switch
        {
            Failure.TooManyRequests => $"the state machine {name} has too many waiting commands",
            Failure.NoLeader => $"the state machine {name} had no leader",
            Failure.TimedOut => $"the state machine {name} did not answer in time",
            Failure.NoSpace => $"the disk of the node {node.Name} is full",
            Failure.LimitExceeded => "the command is too long",
            Failure.OutcomeForgotten => $"the state machine {name} has forgotten the outcome of the command",
            Failure.AnswerFailed => "the command was applied, but its outcome could not be read",
            _ => $"the state machine {name} is not running",
        };

    private static bool MayRetryCommand(Failure failure) =>
        failure is Failure.NoLeader or Failure.NotMember or Failure.TooManyRequests;

    private static bool MayRetryRead(Failure failure) => MayRetryCommand(failure) || failure is Failure.TimedOut;

    private Task<(TResult? Done, Failure? Failure)> QueryAsync<TResult>(
        Func<IStateMachine, TResult> read, bool linearizable, bool needsLeader, Activity? span,
        CancellationToken cancellationToken) => RetryAsync(
        (read, linearizable),
        static (machine, input) =>
        {
            var reading = new Reading<TResult>(input.read, input.linearizable);
            machine.Submit(reading);
            return reading.Ended;
        },
        MayRetryRead, needsLeader, span, cancellationToken);

    private async Task<(TDone? Done, Failure? Failure)> RetryAsync<TInput, TDone>(
        TInput input, Func<StateMachineNode, TInput, Task<(TDone? Done, Failure? Failure)>> submit,
        Func<Failure, bool> mayRetry, bool needsLeader, Activity? span, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        for (var attempts = 1; ; attempts++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            span?.SetTag(StateTraces.Attempts, attempts);
            (TDone? Done, Failure? Failure) result;
            try
            {
                var rest = Timeout - Stopwatch.GetElapsedTime(began);
                result = Group switch
                {
                    null => (default, Failure.NotServing),
                    // The request waits here. Inside the node, its outcome would be unknown at the timeout.
                    { Fault: null } group when needsLeader && group.Status.Leader == NodeId.None =>
                        (default, Failure.NoLeader),
                    var group => await submit(group, input)
                        .WaitAsync(rest > RetryDelay ? rest : RetryDelay, cancellationToken).ConfigureAwait(false),
                };
            }
            catch (TimeoutException)
            {
                return (default, Failure.TimedOut);
            }
            if (result.Failure is not { } failure || !mayRetry(failure) || Group?.Fault is not null
                || Stopwatch.GetElapsedTime(began) + RetryDelay > Timeout)
            {
                return result;
            }
            await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed class Execution(ReadOnlyMemory<byte> command) : CommandRequest(command)
    {
        private readonly TaskCompletionSource<(Done?, Failure?)> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(Done? Done, Failure? Failure)> Ended => _ended.Task;

        public override void Applied(Outcome outcome, IStateMachine state) =>
            _ended.TrySetResult((new Done(0) { Answer = outcome.ToBytes() }, null));

        public override void Fail(Failure failure) => _ended.TrySetResult((null, failure));
    }

    private sealed class Opening : OpenClientSessionRequest
    {
        private readonly TaskCompletionSource<(ulong, Failure?)> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(ulong Done, Failure? Failure)> Ended => _ended.Task;

        public override void Opened(ulong session) => _ended.TrySetResult((session, null));

        // The table of sessions has room again when the log has advanced.
        public override void Fail(Failure failure) =>
            _ended.TrySetResult((0, failure == Failure.LimitExceeded ? Failure.TooManyRequests : failure));
    }

    private sealed class Commit(byte[] transaction) : CommandRequest(transaction)
    {
        private readonly TaskCompletionSource<(bool, Failure?)> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(bool Done, Failure? Failure)> Ended => _ended.Task;

        public override void Applied(Outcome outcome, IStateMachine state) =>
            _ended.TrySetResult((TransactionOutcome.IsCommitted(outcome), null));

        public override void Fail(Failure failure) => _ended.TrySetResult((false, failure));
    }

    private sealed class Reading<TResult>(Func<IStateMachine, TResult> read, bool linearizable)
        : QueryRequest(linearizable)
    {
        private readonly TaskCompletionSource<(TResult?, Failure?)> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(TResult? Done, Failure? Failure)> Ended => _ended.Task;

        public override void Run(IStateMachine state)
        {
            try
            {
                _ended.TrySetResult((read(state), null));
            }
#pragma warning disable CA1031 // The caller gets the exception of its own function.
            catch (Exception e)
#pragma warning restore CA1031
            {
                _ended.TrySetException(e);
            }
        }

        public override void Fail(Failure failure) => _ended.TrySetResult((default, failure));
    }
}
