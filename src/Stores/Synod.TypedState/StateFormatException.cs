namespace Synod.Contracts.Typed;

/// <summary>
/// A value of a <see cref="ContractState"/> cannot be stored or read without loss. Nothing was changed. The
/// message names the type and the remedy.
/// </summary>
/// <param name="message">The reason.</param>
/// <param name="inner">What failed.</param>
public sealed class StateFormatException(string message, Exception? inner = null)
    : InvalidOperationException(message, inner);
