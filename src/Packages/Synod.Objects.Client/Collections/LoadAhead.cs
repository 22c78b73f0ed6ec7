using System.Runtime.CompilerServices;

namespace Synod.Objects.Client.Collections;

/// <summary>Loads the objects of a sequence several at a time, so that the caller does not wait for each one.</summary>
internal static class LoadAhead
{
    private const int Most = 32;

    /// <summary>
    /// Loads something for each item. The first loads are few, because the caller may need only some objects.
    /// </summary>
    public static async IAsyncEnumerable<TResult> LoadAsync<T, TResult>(
        this IAsyncEnumerable<IReadOnlyList<T>> parts, Func<T, Task<TResult>> load,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var count = 1;
        await foreach (var part in parts.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            for (var from = 0; from < part.Count;)
            {
                var loading = part.Skip(from).Take(count).Select(load).ToList();
                foreach (var result in await Task.WhenAll(loading).ConfigureAwait(false))
                {
                    yield return result;
                }
                from += loading.Count;
                count = Math.Min(2 * count, Most);
            }
        }
    }
}
