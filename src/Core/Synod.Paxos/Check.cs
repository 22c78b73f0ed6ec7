using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Synod.Paxos;

/// <summary>
/// Invariants that are checked in every build. A violation stops the replica, because continuing with a broken
/// invariant could choose two values.
/// </summary>
public static class Check
{
    /// <summary>Throws <see cref="InvariantViolatedException"/> unless <paramref name="condition"/> holds.</summary>
    /// <param name="condition">What must be true.</param>
    /// <param name="expression">The text of the condition, filled in by the compiler.</param>
    /// <exception cref="InvariantViolatedException">
    /// The condition does not hold. The message contains the expression.
    /// </exception>
    public static void That(
        [DoesNotReturnIf(false)] bool condition,
        [CallerArgumentExpression(nameof(condition))] string expression = "")
    {
        if (!condition)
        {
            Fail(expression);
        }
    }

    /// <summary>Always throws; for branches that must not be reached.</summary>
    /// <param name="what">What was reached; part of the message.</param>
    /// <exception cref="InvariantViolatedException">Always.</exception>
    [DoesNotReturn]
    public static void Fail(string what) => throw new InvariantViolatedException(what);
}

/// <summary>An invariant did not hold. The object that threw it must not be used again.</summary>
public sealed class InvariantViolatedException(string what) : Exception($"Invariant violated: {what}");
