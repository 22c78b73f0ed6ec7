using System.Runtime.CompilerServices;

namespace Synod.Client;

/// <summary>
/// Operators for asynchronous sequences. Those of System.Linq continue on the synchronization context of the caller.
/// They would therefore wait for the thread of a user interface, and forever if that thread waits for them.
/// </summary>
internal static class AsyncSequences
{
    /// <summary>Replaces each item with any number of others.</summary>
    public static async IAsyncEnumerable<TResult> Expand<T, TResult>(
        this IAsyncEnumerable<T> source, Func<T, IEnumerable<TResult>> expand,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        await foreach (var item in source.WithCancellation(cancellation).ConfigureAwait(false))
        {
            foreach (var result in expand(item))
            {
                yield return result;
            }
        }
    }

    /// <summary>Reads until an item meets the condition or the sequence ends.</summary>
    public static async Task UntilAsync<T>(this IAsyncEnumerable<T> source, Func<T, bool> condition)
    {
        await foreach (var item in source.ConfigureAwait(false))
        {
            if (condition(item))
            {
                return;
            }
        }
    }
}
