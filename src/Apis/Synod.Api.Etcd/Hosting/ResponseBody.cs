using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Writes to the body of a response.</summary>
internal static class ResponseBody
{
    /// <summary>
    /// Writes bytes to a response. After the client has cancelled the call, Kestrel returns an empty buffer. The
    /// framework's own <c>Write</c> reports that as an invalid argument, which would look like a fault of the server.
    /// </summary>
    /// <exception cref="ConnectionAbortedException">The client has cancelled the call.</exception>
    public static void Append(this PipeWriter body, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var room = body.GetSpan();
            if (room.IsEmpty)
            {
                throw new ConnectionAbortedException("The client has cancelled the call.");
            }
            var count = Math.Min(room.Length, bytes.Length);
            bytes[..count].CopyTo(room);
            body.Advance(count);
            bytes = bytes[count..];
        }
    }
}
