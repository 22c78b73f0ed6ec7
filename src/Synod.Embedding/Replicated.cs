using System.Diagnostics;
using Synod.Client;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod;

/// <summary>A state machine of the application that all members replicate.</summary>
/// <typeparam name="T">The state machine.</typeparam>
public sealed class Replicated<T>
    where T : class, IStateMachine
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    private readonly SynodNode _node;
    private readonly string _name;
    private readonly TimeSpan _timeout;

    internal Replicated(SynodNode node, string name, TimeSpan timeout)
    {
        _node = node;
        _name = name;
        _timeout = timeout;
    }

    /// <summary>Applies a command on every member.</summary>
    /// <param name="command">The bytes of the command; they must not change afterwards.</param>
    /// <param name="cancellationToken">Ends the wait. The command may still be applied.</param>
    /// <returns>
    /// A <see cref="Done"/> with the bytes of the command's <see cref="Outcome"/>, or what is known about the failure.
    /// </returns>
    public async Task<ChangeResult> ExecuteAsync(
        ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        var (done, failure) = await RetryAsync(
            command,
            static (machine, command) =>
            {
                var execution = new Execution(command);
                machine.Submit(execution);
                return execution.Ended;
            },
            MayRetryCommand, cancellationToken)
                .ConfigureAwait(false);
        return done ?? (IsNotDone(failure!.Value)
            ? new NotDone(ReasonOf(failure.Value))
            : new OutcomeUnknown(ReasonOf(failure.Value)));
    }

    /// <summary>Reads the state, with every command that was done before this call.</summary>
    /// <typeparam name="TResult">What is read.</typeparam>
    /// <param name="read">
    /// Reads the state. It must be short, change nothing, and return nothing that later commands change.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="SynodException">The state could not be read in time.</exception>
    public async Task<TResult> ReadAsync<TResult>(
        Func<T, TResult> read, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(read);
        var (done, failure) = await RetryAsync(
            read,
            static (machine, read) =>
            {
                var reading = new Reading<TResult>(read);
                machine.Submit(reading);
                return reading.Ended;
            },
            MayRetryRead, cancellationToken)
                .ConfigureAwait(false);
        return failure is null ? done! : throw new SynodException(ReasonOf(failure.Value));
    }

    private static bool IsNotDone(Failure failure) => MayRetryCommand(failure)
        || failure is Failure.NotServing or Failure.NoSpace or Failure.LimitExceeded or Failure.NotAllowed;

    private static bool MayRetryCommand(Failure failure) =>
        failure is Failure.NoLeader or Failure.NotMember or Failure.TooManyRequests;

    private static bool MayRetryRead(Failure failure) => MayRetryCommand(failure) || failure is Failure.TimedOut;

    private StateMachineNode? Machine => _node.Host?.Group(_name);

    private string ReasonOf(Failure failure) =>
        _node.ProblemOf(_name) ?? failure switch
        {
            Failure.TooManyRequests => $"the state machine {_name} has too many waiting commands",
            Failure.NoLeader => $"the state machine {_name} had no leader",
            Failure.TimedOut => $"the state machine {_name} did not answer in time",
            Failure.NoSpace => $"the disk of the node {_node.Name} is full",
            Failure.LimitExceeded => "the command is too long",
            Failure.AnswerFailed => "the command was applied, but its outcome could not be read",
            _ => $"the state machine {_name} is not running",
        };

    private async Task<(TDone? Done, Failure? Failure)> RetryAsync<TInput, TDone>(
        TInput input, Func<StateMachineNode, TInput, Task<(TDone? Done, Failure? Failure)>> submit,
        Func<Failure, bool> mayRetry, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            (TDone? Done, Failure? Failure) result;
            try
            {
                var rest = _timeout - Stopwatch.GetElapsedTime(began);
                result = Machine switch
                {
                    null => (default, Failure.NotServing),
                    // The request waits here. Inside the node, its outcome would be unknown at the timeout.
                    { Fault: null } machine when machine.Status.Leader == NodeId.None => (default, Failure.NoLeader),
                    var machine => await submit(machine, input)
                        .WaitAsync(rest > RetryDelay ? rest : RetryDelay, cancellationToken).ConfigureAwait(false),
                };
            }
            catch (TimeoutException)
            {
                return (default, Failure.TimedOut);
            }
            if (result.Failure is not { } failure || !mayRetry(failure) || Machine?.Fault is not null
                || Stopwatch.GetElapsedTime(began) + RetryDelay > _timeout)
            {
                return result;
            }
            await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
        }
    }

    private sealed class Execution(ReadOnlyMemory<byte> command) : CommandRequest(command)
    {
        private readonly TaskCompletionSource<(ChangeResult?, Failure?)> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(ChangeResult? Done, Failure? Failure)> Ended => _ended.Task;

        public override void Applied(Outcome outcome, IStateMachine state) =>
            _ended.TrySetResult((new Done(0) { Answer = outcome.ToBytes() }, null));

        public override void Fail(Failure failure) => _ended.TrySetResult((null, failure));
    }

    private sealed class Reading<TResult>(Func<T, TResult> read) : QueryRequest(linearizable: true)
    {
        private readonly TaskCompletionSource<(TResult?, Failure?)> _ended =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(TResult? Done, Failure? Failure)> Ended => _ended.Task;

        public override void Run(IStateMachine state)
        {
            try
            {
                _ended.TrySetResult((read((T)state), null));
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
