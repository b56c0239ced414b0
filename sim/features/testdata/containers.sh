# Imitates a container engine with namespaces. Source it as root, in a new network namespace.
#
# A container has its own address, processes, host name and root. It has the machine's /usr, and runs
# as the image's user. As under Docker, it cannot create user namespaces, here because of chroot.
# IMAGE_ENV must have the image's variables.

mkdir ~/root ~/volumes ~/containers ~/etc
printf 'flow:x:10001:10001::/var/lib/flow:/usr/sbin/nologin\n' >~/etc/passwd
printf '127.0.0.1 localhost\n' >~/etc/hosts
chmod -R a+rX ~/etc
ip link set lo up
ip link add hub type bridge
ip addr add 172.29.0.1/24 dev hub
ip link set hub up
echo 1 >/proc/sys/net/ipv4/conf/hub/route_localnet
nft 'add table ip engine
	add chain ip engine ports { type nat hook output priority -100; }
	add chain ip engine sources { type nat hook postrouting priority 100; }
	add rule ip engine sources ip saddr 127.0.0.1 oifname hub masquerade'
unset http_proxy https_proxy HTTP_PROXY HTTPS_PROXY

# within NAME COMMAND… runs a command of the host in a container's network.
within() { nsenter --net="$HOME/containers/$1/net" "${@:2}"; }

# address NAME N replaces a container's address with 172.29.0.N.
address() {
	within "$1" ip addr flush dev eth0
	within "$1" ip addr add "172.29.0.$2/24" dev eth0
	local others
	others=$(grep -v " $1\$" ~/etc/hosts)
	printf '%s\n' "$others" "172.29.0.$2 $1" >~/etc/hosts
}

# create NAME N [VARIABLE=VALUE…] creates a container.
create() {
	local dir=~/containers/$1
	mkdir "$dir" && mkdir -m 1777 "$dir/tmp" && touch "$dir/net" "$dir/mounts"
	printf '%s\n' PATH=/usr/local/bin:/usr/bin:/bin HOME=/var/lib/flow $IMAGE_ENV "${@:3}" >"$dir/env"
	unshare --net="$dir/net" ip link set lo up
	ip link add "v$2" type veth peer name eth0 netns "$dir/net"
	ip link set "v$2" master hub up
	within "$1" ip link set eth0 up
	address "$1" "$2"
}

# volume NAME VOLUME:PATH[:ro] mounts a named volume in a container.
volume() {
	install -d -o 10001 -g 10001 -m 700 ~/volumes/"${2%%:*}"
	echo "${2//:/ }" >>~/containers/"$1"/mounts
}

# publish NAME 127.0.0.1:PORT:PORT forwards a port of the host.
publish() {
	local host outer inner
	IFS=: read -r host outer inner <<<"$2"
	nft add rule ip engine ports ip daddr "$host" tcp dport "$outer" dnat to "$(sed -n "s/ $1\$//p" ~/etc/hosts):$inner"
}

enter='cd ~/root && mount -t tmpfs -o mode=755 root . && cd ~/root && umask 022
	dir=~/containers/$0
	hostname "$0"
	mkdir -p usr etc dev proc var/tmp var/lib/flow run/flow && mkdir -m 1777 tmp && chown 10001:10001 run/flow var/lib/flow
	for link in bin lib lib64 sbin; do ln -s usr/$link $link; done
	mount --bind /usr usr && mount --rbind /dev dev && mount -t proc proc proc && mount --bind "$dir/tmp" var/tmp
	mount -t tmpfs -o mode=755 programs usr/local && mkdir usr/local/bin
	for program in flow-node flowcli; do touch usr/local/bin/$program && mount --bind ~/bin/$program usr/local/bin/$program; done
	for file in passwd hosts; do touch etc/$file && mount --bind ~/etc/$file etc/$file; done
	while read -r name path mode; do mkdir -p ".$path" && mount --bind -o "${mode:-rw}" ~/volumes/"$name" ".$path"; done <"$dir/mounts"
	exec chroot --userspec 10001:10001 . env -i -C /var/lib/flow $(cat "$dir/env") "$@"'

# run NAME COMMAND… runs a container's process 1 until it exits.
run() { within "$1" unshare --mount --pid --uts --fork sh -ec "$enter" "$@"; }

# start NAME COMMAND… runs it in the background.
start() {
	nsenter --net="$HOME/containers/$1/net" unshare --mount --pid --uts --fork sh -ec "$enter" "$@" >>~/nodes.log 2>&1 &
	echo $! >~/containers/"$1"/pid
}

first_process() { pgrep -P "$(cat ~/containers/"$1"/pid)"; }

# stop NAME… stops containers together, and fails unless all exit with 0.
stop() {
	local name
	for name; do kill "$(first_process "$name")"; done
	for name; do wait "$(cat ~/containers/"$name"/pid)" || return; done
}

# inside NAME COMMAND… is like "docker exec".
inside() {
	nsenter -t "$(first_process "$1")" --net --mount --pid --uts --root --wd -S 10001 -G 10001 /usr/bin/env -i $(cat ~/containers/"$1"/env) "${@:2}"
}

docker() {
	case "$*" in
	"compose exec -T "*) inside "${@:4}" ;;
	"exec "*) inside "${@:2}" ;;
	*) return 125 ;;
	esac
}
