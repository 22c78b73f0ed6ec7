using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Synod.Hosting.Http;

/// <summary>
/// A socket whose failed write aborts the connection, instead of throwing. Kestrel would log such an exception as an
/// error, and let the request go on writing.
/// </summary>
internal sealed class AbortingStream(Socket socket, Action abort) : NetworkStream(socket)
{
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await base.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException)
        {
            abort();
        }
    }
}
