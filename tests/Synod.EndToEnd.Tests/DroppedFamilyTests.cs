namespace Synod.EndToEnd.Tests;

/// <summary>A name with addresses of both families, in a network that drops IPv6 without an answer.</summary>
public sealed class DroppedFamilyTests
{
    /// <summary>Its first lines make sure that no other machine is in reach. The address ::2 has no owner.</summary>
    private const string Script = """
        set -eu
        test -z "$(ip -oneline link show up)"
        cd "$1"
        ip link set lo up
        ip link add near type veth peer name far
        ip address add fd00::1/64 dev near nodad
        ip link set near up
        ip link set far up
        ip neighbour add fd00::2 lladdr 02:00:00:00:00:02 dev near
        printf 'fd00::2 both\n127.0.0.1 both\n' >hosts
        echo 'precedence fd00::/8 100' >gai.conf
        mount --bind hosts /etc/hosts
        test ! -e /etc/gai.conf || mount --bind gai.conf /etc/gai.conf
        getent ahosts both | head -n 1 | grep -q fd00::2
        "$0" serve --name n1 --insecure --initial-cluster n1=http://both:2380 --initial-cluster-state new \
          --listen-peer-urls http://127.0.0.1:2380 --listen-client-urls http://127.0.0.1:2379 \
          --listen-redis-urls redis://127.0.0.1:6379 --listen-zeo-urls zeo://127.0.0.1:8100 &
        until "$0" put first 1 --endpoints 127.0.0.1:2379; do sleep 1; done
        "$0" put key value --endpoints both:2379 --timeout 30
        "$0" member add n2 http://both:2480 --learner --endpoints both:2379 --timeout 30
        "$0" serve --name n2 --insecure --initial-cluster n1=http://both:2380,n2=http://both:2480 \
          --listen-peer-urls http://127.0.0.1:2480 --listen-client-urls http://127.0.0.1:2479 &
        until "$0" get key --endpoints both:2479 | grep value; do sleep 1; done
        until "$0" register export keys --endpoints both:6379; do sleep 1; done
        until "$0" objects export Data.fs --endpoints both:8100; do sleep 1; done
        """;

    [Fact]
    [Trait("Category", "Root")]
    public async Task Commands_and_a_new_member_reach_it_over_the_other_family()
    {
        var directory = Directory.CreateTempSubdirectory("synod-test-");
        try
        {
            // The servers end with the script, which is the first process of its namespace.
            var result = await RunningCommand.RunAsync(
                "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "timeout", "110",
                "bash", "-c", Script, await SynodExecutable.PathAsync(), directory.FullName);

            Assert.True(result.ExitCode == 0, result.Everything);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }
}
