using System.Runtime.CompilerServices;
using Synod.Client;
using Synod.Client.Coordination;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Typed;
using Synod.TypedState.Commands;

namespace Synod;

/// <summary>A state machine of the application that all members replicate.</summary>
/// <typeparam name="T">The state machine.</typeparam>
public sealed class Replicated<T>
    where T : class, IStateMachine
{
    private readonly HostedState _typed;
    private readonly GroupRequests _requests;

    /// <summary>Null unless <see cref="IfHeld"/> has made this object.</summary>
    private readonly FencedCalls? _fenced;

    internal Replicated(HostedState typed, FencedCalls? fenced = null)
    {
        _typed = typed;
        _requests = typed.Requests;
        _fenced = fenced;
    }

    /// <summary>
    /// Why this version of the application cannot use the rows of a <see cref="ContractState"/>, with table and
    /// property; null if no reason is known. The health check has it too.
    /// </summary>
    public string? Problem => _typed.Upkeep.Problem;

    /// <summary>
    /// The same <see cref="ContractState"/> for the holder of a lock or a leadership. Each command, read and watch
    /// of the result first checks the lock, and throws a <see cref="LockLostException"/> if it is lost. Once such a
    /// call has succeeded, no command of a former holder can take effect, even if that holder was suspended.
    /// </summary>
    /// <param name="held">A lock of <see cref="ILocks"/>, a leadership, or the lock of a scheduled run.</param>
    /// <exception cref="ArgumentException">The lock does not come from a <see cref="SynodClient"/>.</exception>
    /// <exception cref="InvalidOperationException">The state is not typed, or has a lock already.</exception>
    public Replicated<T> IfHeld(IHeldLock held)
    {
        ArgumentNullException.ThrowIfNull(held);
        if (!_typed.IsTyped || _fenced is not null)
        {
            throw new InvalidOperationException($"IfHeld takes one lock, and {_requests.Name} must be a typed state.");
        }
        return held is Ownership ownership
            ? new(_typed, new FencedCalls(_typed, ownership))
            : throw new ArgumentException("The lock does not come from a SynodClient.", nameof(held));
    }

    /// <summary>Carries out a command of a <see cref="ContractState"/>, at most once.</summary>
    /// <typeparam name="TAnswer">What the command returns.</typeparam>
    /// <param name="command">The command. If its Apply throws, nothing changes, and this call throws the same.</param>
    /// <param name="cancellationToken">Ends the wait. The command may still be applied.</param>
    /// <exception cref="SynodException">
    /// There was no answer in time, or the state is full. <see cref="SynodException.IsOutcomeUnknown"/> says whether it
    /// may be applied.
    /// </exception>
    /// <exception cref="StateFormatException">The command or a value does not survive JSON.</exception>
    /// <exception cref="UniqueIndexException">The command would break a unique index.</exception>
    public Task<TAnswer> ExecuteAsync<TAnswer>(
        ICommand<T, TAnswer> command, CancellationToken cancellationToken = default) =>
        _typed.ExecuteAsync(command, null, _fenced, cancellationToken);

    /// <summary>
    /// Carries out a command of a <see cref="ContractState"/> that may be repeated after any failure, on any
    /// instance. A repetition gets the first answer, or the first exception of Apply. The cluster remembers the id for
    /// at least <see cref="SynodNodeOptions.RequestIdRetention"/>.
    /// </summary>
    /// <typeparam name="TAnswer">What the command returns. It is stored as JSON.</typeparam>
    /// <param name="command">The command. If its Apply throws, nothing changes, and this call throws the same.</param>
    /// <param name="requestId">
    /// Up to 256 characters that only this command and its repetitions have. With null, each call is a new command.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The command may still be applied.</param>
    /// <exception cref="SynodException">
    /// The state or its ids are full. Or the cluster has not answered; the outcome is then unknown, because an earlier
    /// attempt can have taken effect.
    /// </exception>
    /// <exception cref="StateFormatException">The command, its answer or a value does not survive JSON.</exception>
    /// <exception cref="UniqueIndexException">The command would break a unique index.</exception>
    /// <exception cref="RequestIdReusedException">Another command was carried out with this id.</exception>
    /// <exception cref="RequestAlreadyDoneException">The command is done, but its answer is no longer kept.</exception>
    /// <exception cref="RequestRefusedException">The command has thrown an exception that is not kept.</exception>
    public Task<TAnswer> ExecuteAsync<TAnswer>(
        ICommand<T, TAnswer> command, string? requestId, CancellationToken cancellationToken = default)
    {
        if (requestId is not null)
        {
            ArgumentException.ThrowIfNullOrEmpty(requestId);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(requestId.Length, StoredCommand<T>.RequestIdLengthMax);
        }
        return _typed.ExecuteAsync(command, requestId, _fenced, cancellationToken);
    }

    /// <summary>Applies a command on every member.</summary>
    /// <param name="command">The bytes of the command; they must not change afterwards.</param>
    /// <param name="cancellationToken">Ends the wait. The command may still be applied.</param>
    /// <returns>The bytes of the command's <see cref="Outcome"/>, as <see cref="Done.Answer"/>.</returns>
    /// <exception cref="SynodException">The command was refused, or there was no answer in time.</exception>
    public async Task<Done> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        if (_typed.IsTyped)
        {
            // The bytes would stop the state machine on every member, again at each start.
            throw new InvalidOperationException($"The state machine {_requests.Name} takes an ICommand, not bytes.");
        }
        var (done, failure) = await _requests.ExecuteAsync(command, cancellationToken).ConfigureAwait(false);
        return done ?? throw new SynodException(_requests.ReasonOf(failure!.Value))
        {
            IsOutcomeUnknown = !GroupRequests.IsNotDone(failure.Value),
        };
    }

    /// <summary>Reads the state, with every command that was done before this call.</summary>
    /// <typeparam name="TResult">What is read.</typeparam>
    /// <param name="read">
    /// Reads the state. It must be short, change nothing, and return nothing that later commands change. For a
    /// <see cref="ContractState"/> it gets a copy, so it may take long and return anything.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="SynodException">The state could not be read in time.</exception>
    public Task<TResult> ReadAsync<TResult>(Func<T, TResult> read, CancellationToken cancellationToken = default) =>
        _fenced is null
            ? _typed.ReadAsync(read, linearizable: true, cancellationToken)
            : ReadAsHolderAsync(_fenced, read, cancellationToken);

    /// <summary>
    /// Reads the state of this instance, which needs no majority. It has the commands that were done here, but can lack
    /// the latest ones of other instances. While this instance is cut off, it stays as it is.
    /// </summary>
    /// <inheritdoc cref="ReadAsync"/>
    public Task<TResult> ReadLocalAsync<TResult>(
        Func<T, TResult> read, CancellationToken cancellationToken = default) =>
        _fenced is null
            ? _typed.ReadAsync(read, linearizable: false, cancellationToken)
            : ReadAsHolderAsync(_fenced, read, cancellationToken);

    /// <summary>
    /// Follows rows of a <see cref="ContractState"/>. The first list adds the present rows, and can be empty. Each
    /// further one has every change of one or more whole commands, in their order.
    /// </summary>
    /// <typeparam name="TRow">The type of the rows.</typeparam>
    /// <param name="rows">Names the rows, such as <c>state => state.Seats.WithPrefix("7/")</c>. It runs once.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="SynodException">
    /// The node has stopped, or it lacks changes because the caller or this instance has fallen too far behind. A new
    /// call begins with a new first state.
    /// </exception>
    public IAsyncEnumerable<IReadOnlyList<RowChange<TRow>>> WatchAsync<TRow>(
        Func<T, RowRange<TRow>> rows, CancellationToken cancellationToken = default)
        where TRow : notnull
    {
        ArgumentNullException.ThrowIfNull(rows);
        var changes = _typed.Watches.WatchAsync(state => rows((T)(object)state), cancellationToken);
        return _fenced is null ? changes : WatchAsHolderAsync(_fenced, changes, cancellationToken);
    }

    /// <inheritdoc cref="WatchAsync{TRow}(Func{T, RowRange{TRow}}, CancellationToken)"/>
    public IAsyncEnumerable<IReadOnlyList<RowChange<TRow>>> WatchAsync<TRow>(
        Func<T, Table<TRow>> rows, CancellationToken cancellationToken = default)
        where TRow : notnull
    {
        ArgumentNullException.ThrowIfNull(rows);
        return WatchAsync(state => rows(state).Range(null, null), cancellationToken);
    }

    private static async IAsyncEnumerable<TChanges> WatchAsHolderAsync<TChanges>(
        FencedCalls fenced, IAsyncEnumerable<TChanges> changes,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await fenced.PassAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var each in changes.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            yield return each;
        }
    }

    private async Task<TResult> ReadAsHolderAsync<TResult>(
        FencedCalls fenced, Func<T, TResult> read, CancellationToken cancellationToken)
    {
        await fenced.PassAsync(cancellationToken).ConfigureAwait(false);
        return await _typed.ReadAsync(read, linearizable: true, cancellationToken).ConfigureAwait(false);
    }
}
