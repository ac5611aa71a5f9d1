# shellcheck shell=bash disable=SC2154 # cluster/package sources this file and sets the variables.
# Writes the container image.

# A number, so that Kubernetes can tell that it is not root. The examples repeat it.
image_user=65532

# Adds a Debian package's licence, and its version for vulnerability scanners: add_notices ROOT PACKAGE.
add_notices() {
    local package=${2%:*}
    local licence=/usr/share/doc/$package/copyright
    [ -f "$licence" ] || fail "cannot build the image without the licence $licence; reinstall $package"
    install -D -m 0644 "$licence" "$1$licence"
    dpkg-query --status "$2" >"$1/var/lib/dpkg/status.d/$package"
}

# add_library ROOT FILE DIRECTORY
add_library() {
    local real owner swift_licence=${2%/lib/swift/*}/share/swift/LICENSE.txt
    real=$(realpath -- "$2")
    install -D -t "$1$3" "$2"
    # dpkg knows some files of /usr/lib only by their old path in /lib.
    if owner=$(dpkg-query --search "$real" 2>/dev/null || dpkg-query --search "${real#/usr}" 2>/dev/null); then
        add_notices "$1" "$(sed -n '$s/: .*//p' <<<"$owner")"
    elif [ -f "$swift_licence" ]; then
        install -D -m 0644 "$swift_licence" "$1/usr/share/doc/swift/copyright"
    else
        fail "cannot build the image: no Debian package owns $2, so its licence is unknown; build on Debian or Ubuntu"
    fi
}

# stage_image ROOT
stage_image() {
    local libraries libdir loader library authorities=(/usr/share/ca-certificates/mozilla/*.crt)
    [ -f "${authorities[0]}" ] || fail "cannot build the image without CA certificates; install ca-certificates"
    mkdir -p "$1"/{etc/{ssl/certs,verdict},tmp,usr/{lib/ssl,share},var/lib/{dpkg/status.d,verdict}}
    chmod 1777 "$1/tmp"
    chmod 0700 "$1/var/lib/verdict"
    install -D "$binary" "$1/usr/bin/verdict"

    libraries=$(env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$binary")
    [[ "$libraries" != *"not found"* ]] || fail "cannot build the image: a library is missing:"$'\n'"$libraries"
    # The loader searches this directory without a cache.
    libdir=/usr/lib/$(uname -m)-linux-gnu
    while read -r library; do
        add_library "$1" "$library" "$libdir"
    done < <(sed -nE 's/.* => (.*) \(0x.*/\1/p' <<<"$libraries")
    loader=$(readelf --program-headers "$binary" | sed -nE 's/.*interpreter: (.*)\]/\1/p')
    add_library "$1" "$loader" "${loader%/*}"
    # OpenSSL's default provider is part of libcrypto. It loads this one if a mounted openssl.cnf asks for it.
    library=$libdir/ossl-modules/legacy.so
    if [ -f "$library" ]; then add_library "$1" "$library" "${library%/*}"; fi
    # Both services are part of libc since glibc 2.34, so name resolution loads no module.
    echo "hosts: files dns" >"$1/etc/nsswitch.conf"

    # Not this machine's bundle, which also has the authorities that its owner added.
    awk 1 "${authorities[@]}" >"$1/etc/ssl/certs/ca-certificates.crt"
    ln -s /etc/ssl/certs/ca-certificates.crt "$1/usr/lib/ssl/cert.pem"
    ln -s /etc/ssl/certs "$1/usr/lib/ssl/certs"
    add_notices "$1" ca-certificates
    # The packages' licences refer to these texts.
    cp -R /usr/share/common-licenses "$1/usr/share"
    cp /etc/os-release "$1/etc"

    printf '%s\n' root:x:0:0::/:/nonexistent "verdict:x:$image_user:$image_user::/var/lib/verdict:/nonexistent" \
        >"$1/etc/passwd"
    printf '%s\n' root:x:0: "verdict:x:$image_user:" >"$1/etc/group"
}

# Stores standard input under its digest, and prints the fields of its descriptor: add_blob LAYOUT TYPE.
add_blob() {
    local digest
    cat >"$1/blob"
    digest=$(sha256sum <"$1/blob" | cut -d ' ' -f 1)
    printf '"mediaType": "application/vnd.oci.image.%s", "digest": "sha256:%s", "size": %s' \
        "$2" "$digest" "$(stat -c %s "$1/blob")"
    mv "$1/blob" "$1/blobs/sha256/$digest"
}

# blob_path DESCRIPTOR
blob_path() { sed -E 's|.*"sha256:([0-9a-f]+)".*|blobs/sha256/\1|' <<<"$1"; }

# write_image FILE
write_image() {
    local root=$work/image layout=$work/layout tag=localhost/verdict:$version created commit layer config manifest
    stage_image "$root"
    # An engine gives a new volume the owner of this directory. tar sets it, because chown would need root.
    archive -C "$root" --exclude=./var/lib/verdict -cf "$work/layer.tar" .
    archive -C "$root" --owner=$image_user --group=$image_user -rf "$work/layer.tar" ./var/lib/verdict

    mkdir -p "$layout/blobs/sha256"
    created=$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)
    commit=${identity##* }
    layer=$(gzip -n <"$work/layer.tar" | add_blob "$layout" layer.v1.tar+gzip)
    config=$(add_blob "$layout" config.v1+json <<JSON
{
  "created": "$created", "architecture": "$architecture", "os": "linux",
  "config": {
    "User": "$image_user:$image_user",
    "Entrypoint": ["/usr/bin/verdict"],
    "Cmd": ["serve", "--config", "/etc/verdict/verdict.json5"],
    "Env": ["PATH=/usr/bin", "SWIFT_BACKTRACE=enable=no"],
    "WorkingDir": "/etc/verdict",
    "ExposedPorts": {"8443/tcp": {}, "9443/tcp": {}},
    "Volumes": {"/var/lib/verdict": {}},
    "StopSignal": "SIGTERM",
    "Labels": {
      "org.opencontainers.image.title": "Verdict",
      "org.opencontainers.image.description": "Commits phone verification outcomes exactly once across regions",
      "org.opencontainers.image.version": "$version",
      "org.opencontainers.image.revision": "${commit%)}",
      "org.opencontainers.image.created": "$created"
    }
  },
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <"$work/layer.tar" | cut -d ' ' -f 1)"]},
  "history": [{"created": "$created", "created_by": "cluster/package"}]
}
JSON
    )
    manifest=$(add_blob "$layout" manifest.v1+json <<JSON
{
  "schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
  "config": {$config},
  "layers": [{$layer}]
}
JSON
    )
    cat >"$layout/index.json" <<JSON
{
  "schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json",
  "manifests": [{
    $manifest,
    "platform": {"architecture": "$architecture", "os": "linux"},
    "annotations": {"org.opencontainers.image.ref.name": "$version", "io.containerd.image.name": "$tag"}
  }]
}
JSON
    echo '{"imageLayoutVersion": "1.0.0"}' >"$layout/oci-layout"
    # Docker without the containerd image store reads this file instead of index.json.
    printf '[{"Config": "%s", "RepoTags": ["%s"], "Layers": ["%s"]}]\n' \
        "$(blob_path "$config")" "$tag" "$(blob_path "$layer")" >"$layout/manifest.json"
    archive -C "$layout" -cf "$1" blobs index.json manifest.json oci-layout
}
