namespace Synod.Contracts.Typed;

/// <summary>Any command of a state. Implement <see cref="ICommand{TState, TAnswer}"/>.</summary>
/// <typeparam name="TState">The <see cref="ContractState"/>.</typeparam>
public interface ICommand<in TState>
{
    internal Type AnswerType { get; }

    internal object? Run(TState state);
}

/// <summary>A change of a <see cref="ContractState"/>, usually a record.</summary>
/// <typeparam name="TState">The state machine.</typeparam>
/// <typeparam name="TAnswer">What the caller gets.</typeparam>
public interface ICommand<in TState, out TAnswer> : ICommand<TState>
{
    Type ICommand<TState>.AnswerType => typeof(TAnswer);

    /// <summary>
    /// Changes the state, as if no other command ran at the same time. After an exception nothing is changed, and the
    /// caller gets the exception. The method can run several times, of which one counts. So it may read a clock, but
    /// must change nothing outside the state.
    /// </summary>
    /// <param name="state">The state, valid during the call.</param>
    TAnswer Apply(TState state);

    object? ICommand<TState>.Run(TState state) => Apply(state);
}
