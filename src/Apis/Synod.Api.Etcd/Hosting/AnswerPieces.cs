using Microsoft.AspNetCore.Http;

namespace Synod.Api.Etcd.Hosting;

/// <summary>Sends large answers in pieces.</summary>
internal static class AnswerPieces
{
    /// <summary>
    /// Writes a large answer as fast as the client reads it. Kestrel would copy the whole answer if one call wrote it.
    /// </summary>
    /// <returns>Whether the whole answer was sent.</returns>
    public static async Task<bool> WriteAsync(HttpContext http, ReadOnlyMemory<byte> answer)
    {
        while (!answer.IsEmpty && !http.RequestAborted.IsCancellationRequested)
        {
            var piece = answer[..Math.Min(answer.Length, AnswerBudget.SmallBytes)];
            answer = answer[piece.Length..];
            await http.Response.BodyWriter.WriteAsync(piece).ConfigureAwait(false);
        }
        return answer.IsEmpty;
    }
}
