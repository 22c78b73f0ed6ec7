using MessagePack;
using Synod.Api.Zeo.Protocol;
using Synod.Hosting.Serving;

namespace Synod.Api.Zeo.Connections;

/// <summary>Decodes the requests of one client and runs their methods. The first must be the registration.</summary>
internal sealed class CallDispatcher(
    ZeoConnection connection, TransactionCalls transactions, Action<ZeoRequest> register)
{
    /// <summary>A request keeps its arguments until its answer, and no budget counts them.</summary>
    private const int KeptArgumentsBytesMax = 4 * 1024;

    private readonly Dictionary<string, ZeoCall> _calls = new[]
        {
            transactions.All, new ReadCalls(connection).All, new HistoryCalls(connection).All,
            new IteratorCalls(connection).All, new CopyCalls(connection).All,
        }
        .SelectMany(static calls => calls)
        .ToDictionary(static call => call.Name, static call => call, StringComparer.Ordinal);

    /// <summary>Returns false if the connection must be closed.</summary>
    public bool TryCall(byte[] message)
    {
        ZeoRequest request;
        try
        {
            request = ZeoRequest.Read(message);
        }
        catch (Exception e) when (IsMalformed(e))
        {
            connection.Close($"a message is malformed: {e.Message}");
            return false;
        }
        if (request.Method == ".reply")
        {
            connection.RequestEnded(); // The client shows that it is alive.
            return true;
        }
        var call = new ZeoCall("register", register, MayBeLong: true);
        if (connection.Database is null ? request.Method != call.Name : !_calls.TryGetValue(request.Method, out call))
        {
            connection.Close(
                $"the client calls {ClientLog.Name(request.Method)}, which does not exist or needs a registration");
            return false;
        }
        if (!request.WantsAnswer && !call.IsOneWay)
        {
            connection.Close($"the client wants no answer of {request.Method}");
            return false;
        }
        connection.Requests.Begin(request);
        if (call.Name is "copyTransactions" or "iterator_start" or "record_iternext")
        {
            connection.Access.Begun("export");
        }
        else if (call.Name is "restoreTransactions" or "restorea" && !connection.IsReadOnly)
        {
            connection.Access.Begun("import");
        }
        try
        {
            if (!call.MayBeLong && request.Arguments.Length > KeptArgumentsBytesMax)
            {
                throw new MessagePackSerializationException(
                    $"the arguments of {call.Name} have more than {KeptArgumentsBytesMax} bytes");
            }
            call.Run(request);
        }
        catch (Exception e) when (IsMalformed(e))
        {
            if (!request.WantsAnswer)
            {
                connection.Close($"the arguments of {request.Method} are malformed: {e.Message}");
                return false;
            }
            connection.Answer(ZeoErrors.WithText(request.Id, "builtins.TypeError", e.Message));
            return true;
        }
        if (call.IsOneWay)
        {
            if (request.WantsAnswer)
            {
                connection.Send(ZeoMessage.Nil(request.Id));
            }
            connection.RequestEnded();
        }
        return !connection.IsClosed;
    }

    /// <summary>Whether the client has caused an exception with arguments of wrong types.</summary>
    public static bool IsMalformed(Exception e) =>
        e is MessagePackSerializationException or OverflowException;
}

/// <summary>A method that clients can call.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Run">Carries out the call. Its answer can come later.</param>
/// <param name="IsOneWay">Whether it has no result. Then clients need not wait for its end.</param>
/// <param name="MayBeLong">Whether its arguments may be long. Then it must not keep the request.</param>
internal readonly record struct ZeoCall(
    string Name, Action<ZeoRequest> Run, bool IsOneWay = false, bool MayBeLong = false)
{
    public static ZeoCall OneWay(string name, Action<ZeoRequest> run) =>
        new(name, run, IsOneWay: true, MayBeLong: true);
}
