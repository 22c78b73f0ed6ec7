namespace Synod.Node.Machines;

/// <summary>What a start has opened so far. Disposal closes the parts in the reverse order, once.</summary>
internal sealed class OpenParts : IAsyncDisposable
{
    private readonly Stack<object> _parts = new();

    /// <param name="part">An <see cref="IAsyncDisposable"/> or <see cref="IDisposable"/>.</param>
    public T Add<T>(T part)
        where T : class
    {
        _parts.Push(part);
        return part;
    }

    public async ValueTask DisposeAsync()
    {
        while (_parts.TryPop(out var part))
        {
            if (part is IAsyncDisposable slow)
            {
                await slow.DisposeAsync();
            }
            else
            {
                ((IDisposable)part).Dispose();
            }
        }
    }
}
