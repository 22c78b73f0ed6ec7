using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Synod.Contracts;

namespace Synod.Transport.Links;

/// <summary>
/// Lets the runtime's thread for socket events complete the operations of one socket itself. Otherwise it wakes a
/// thread of the pool for each packet. The code that follows a completion must not block, because all sockets of the
/// process would wait. See docs/internals/threads.md.
/// </summary>
internal static class InlineCompletions
{
    /// <summary>Returns false if the policy or the runtime refuses. Then completions run on the thread pool.</summary>
    public static bool TryEnable(Socket socket) => ThreadPolicy.RunsInline && TrySet(socket, true);

    /// <summary>Returns the completions of the socket to the thread pool.</summary>
    public static void Disable(Socket socket) => TrySet(socket, false);

    private static bool TrySet(Socket socket, bool isInline)
    {
        // Windows lacks the property. Under Wine, concurrent calls for a missing property can deadlock the runtime.
        if (OperatingSystem.IsWindows())
        {
            return false;
        }
        try
        {
            SetPreference(socket, isInline);
            return true;
        }
        catch (MissingMethodException)
        {
            return false;
        }
    }

    // The only public way is an environment variable, which would change all sockets of an application.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_PreferInlineCompletions")]
    private static extern void SetPreference(Socket socket, bool value);
}
