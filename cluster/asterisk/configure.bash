# shellcheck shell=bash disable=SC2154 # cluster/pbx sets the variables
# Writes the configuration of the Asterisk of cluster/pbx; sourced, never run.

modules=(
    res_timing_timerfd res_pjproject res_rtp_asterisk res_sorcery_{astdb,config,memory} chan_pjsip res_pjsip
    res_pjsip_{authenticator_digest,caller_id,dtmf_info,endpoint_identifier_user,pubsub,registrar,sdp_rtp,session}
    codec_{alaw,gsm,resample,ulaw} format_{gsm,sln} pbx_config res_{agi,curl,speech}
    app_{exec,playback,playtones,senddtmf,stack,verbose} func_{callerid,channel,curl,logic,strings,timeout,uri}
    res_stasis res_stasis_{answer,playback,recording,snoop} res_http_websocket res_websocket_client
    res_ari res_ari_{channels,model}
)

# Prints an example with this machine's values: localize FILE [OLD NEW]…
localize() {
    local text
    text=$(<"$repository/cluster/examples/asterisk/$1")
    shift
    while [ $# -gt 0 ]; do text=${text//"$1"/"$2"} && shift 2; done
    printf '%s\n' "$text"
}

configure_asterisk() {
    local name
    {
        echo "[directories]"
        for name in etc varlib db key spool run log agi cache; do echo "ast${name}dir = $home"; done
        if is_unpacked asterisk; then
            echo "astmoddir = $cache/root/usr/lib/$(uname -m)-linux-gnu/asterisk/modules"
            echo "astdatadir = $cache/root/usr/share/asterisk"
        fi
    } >"$home/asterisk.conf"
    { echo "[modules]" && printf 'load = %s.so\n' "${modules[@]}"; } >"$home/modules.conf"
    printf '[logfiles]\nmessages.log = notice,warning,error,verbose(3)\n' >"$home/logger.conf"
    printf '[general]\nenabled = yes\nbindaddr = 127.0.0.1\nbindport = %s\n' "$ari_port" >"$home/http.conf"
    printf '[general]\nrtpstart = 10000\nrtpend = 12000\nicesupport = no\n' >"$home/rtp.conf"
    # Asterisk logs an error for each of these that is missing.
    for name in acl ccss cdr cel features indications manager pjproject stasis udptl websocket_client; do
        : >"$home/$name.conf"
    done
    localize ari.conf ARI_PASSWORD "$ari_password" >"$home/ari.conf"
    localize verdict.conf /usr/bin/verdict "$verdict" /etc/verdict-agi "$home" >"$home/verdict.conf"
    {
        localize extensions.conf
        cat <<'TEXT'

; The softphone reaches an attempt whose ID is a number by dialling that number.
[from-softphone]
exten => _X.,1,Gosub(verdict-agi,inbound,1(${EXTEN}))
 same => n,Goto(verdict-target,s,1)

#tryinclude extensions-local.conf
TEXT
    } >"$home/extensions.conf"
    cat >"$home/pjsip.conf" <<TEXT
[loopback]
type = transport
bind = 127.0.0.1:$sip_port

[softphone](!)
type = endpoint
context = from-softphone
allow = !all,ulaw,alaw
direct_media = no
media_address = 127.0.0.1
bind_rtp_to_media_address = yes

[$number](softphone)
auth = $number
aors = $number

[$number]
type = auth
username = $number
password = $sip_password

[$number]
type = aor
max_contacts = 1
remove_existing = yes

#tryinclude pjsip-local.conf
TEXT
}

# Keeps any other setting that the user has added, and their own speech command.
configure_agi() {
    local file=$home/verdict.json5 origins
    origins=$("$verdict" local nodes --dir "$directory" | awk '{ printf "\"%s\", ", $3 }')
    [ -f "$file" ] || printf '{\n}\n' >"$file"
    local own="  nodes: [${origins%, }], secret: \"$secret\","
    if [[ "$origins" == *https:* ]]; then own+=' ca: "../ca.pem",'; fi
    sed -i -e '/^  nodes: /d' -e "/^{\$/a\\$own" "$file"
    local speech='  speech: ["espeak-ng", "--stdin", "--stdout", "-b", "1", "-v", "{language}"], // only for trials'
    grep -qE '^[^/]*\bspeech\W? *:' "$file" || sed -i "/^  nodes: /a\\$speech" "$file"
}
